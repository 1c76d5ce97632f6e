package org.tallyring.load;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.OptionalDouble;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.transport.credential.Credentials;

/** Scrapes the servers' resource usage from their Prometheus endpoints. */
public final class MetricsPages implements Supplier<ServerFigures> {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final double NANOS = 1e9;

  /**
   * Uses HTTP/1.1. While it upgrades to HTTP/2, Java's client occasionally loses a large response
   * and hangs until the connection closes.
   */
  private final HttpClient http;

  private final List<URI> pages;
  private final Credentials credentials;

  /**
   * Creates a scraper.
   *
   * @param pages one endpoint per process, {@code http://host:port/metrics}
   * @param credentials the credentials of the requests
   */
  public MetricsPages(List<URI> pages, Credentials credentials) {
    this.pages = List.copyOf(pages);
    this.credentials = credentials;
    HttpClient.Builder client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    credentials.context().ifPresent(client::sslContext);
    http = client.build();
  }

  /**
   * Scrapes all endpoints.
   *
   * @throws IllegalStateException if a scrape fails
   */
  @Override
  public ServerFigures get() {
    return figures(pages.stream().map(this::page).toList());
  }

  /** Scrapes all endpoints, and returns the sum of each metric by its name; 0 if none has it. */
  public ToDoubleFunction<String> sums() {
    String all = pages.stream().map(this::page).collect(Collectors.joining("\n"));
    return name -> sum(all, name).orElse(0);
  }

  /** CPU time is known only if every process reports it. Only shards report the other figures. */
  static ServerFigures figures(List<String> pages) {
    List<OptionalDouble> cpu = pages.stream().map(MetricsPages::cpuNanos).toList();
    return new ServerFigures(
        cpu.isEmpty() || cpu.stream().anyMatch(OptionalDouble::isEmpty)
            ? null
            : cpu.stream().mapToDouble(OptionalDouble::getAsDouble).sum(),
        sum(pages, "tallyring_received_bytes_total"),
        sum(pages, "tallyring_journal_appended_bytes_total"));
  }

  private static OptionalDouble cpuNanos(String page) {
    OptionalDouble nanos = sum(page, "process_cpu_time_ns_total");
    if (nanos.isPresent()) {
      return nanos;
    }
    OptionalDouble seconds = sum(page, "process_cpu_seconds_total");
    return seconds.isPresent() ? OptionalDouble.of(seconds.getAsDouble() * NANOS) : seconds;
  }

  private static @Nullable Double sum(List<String> pages, String name) {
    OptionalDouble sum = sum(String.join("\n", pages), name);
    return sum.isEmpty() ? null : sum.getAsDouble();
  }

  /** The sum of a metric's samples over all labels. */
  private static OptionalDouble sum(String page, String name) {
    return page.lines()
        .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .reduce(Double::sum);
  }

  /** Retries once, because the server may have closed a pooled connection. */
  private HttpResponse<String> send(URI uri) throws IOException, InterruptedException {
    HttpRequest.Builder builder = HttpRequest.newBuilder(uri).timeout(TIMEOUT);
    credentials.token().ifPresent(token -> builder.header("authorization", "Bearer " + token));
    HttpRequest request = builder.build();
    try {
      return http.send(request, HttpResponse.BodyHandlers.ofString());
    } catch (IOException closed) {
      return http.send(request, HttpResponse.BodyHandlers.ofString());
    }
  }

  private String page(URI uri) {
    try {
      HttpResponse<String> response = send(uri);
      if (response.statusCode() != 200) {
        throw new IllegalStateException(
            "metrics-url: " + uri + " returned " + response.statusCode() + " (expected: 200)");
      }
      return response.body();
    } catch (IOException e) {
      throw new IllegalStateException("metrics-url: " + uri + " is unreachable: " + e, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while reading " + uri, e);
    }
  }
}
