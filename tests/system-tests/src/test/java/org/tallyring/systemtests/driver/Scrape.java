package org.tallyring.systemtests.driver;

import static org.tallyring.testkit.Waits.TIMEOUT;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * One scrape of a server's {@code /metrics}.
 *
 * @param samples the lines, without comments
 */
public record Scrape(List<String> samples) {

  /**
   * Uses HTTP/1.1, like Prometheus and curl. The client's default, an upgrade to HTTP/2, once got
   * no response until the server closed the idle connection.
   */
  private static final HttpClient CLIENT =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** Scrapes the server at {@code host:port}. */
  public static Scrape of(String address) {
    return new Scrape(
        get(address, "/metrics").body().lines().filter(line -> !line.startsWith("#")).toList());
  }

  /** The HTTP status of a GET request. */
  public static int status(String address, String path) {
    return get(address, path).statusCode();
  }

  private static HttpResponse<String> get(String address, String path) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + address + path)).timeout(TIMEOUT).build();
    try {
      return CLIENT.send(request, HttpResponse.BodyHandlers.ofString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }

  /**
   * Sums the samples with this name and all these labels; 0 if there are none.
   *
   * @param labels each as {@code name="value"}
   */
  public double sum(String name, String... labels) {
    return samples(name, labels)
        .mapToDouble(sample -> Double.parseDouble(sample.substring(sample.lastIndexOf(' ') + 1)))
        .sum();
  }

  /** Counts the samples with this name and all these labels. */
  public long count(String name, String... labels) {
    return samples(name, labels).count();
  }

  private Stream<String> samples(String name, String... labels) {
    return samples.stream()
        .filter(sample -> sample.startsWith(name + "{") || sample.startsWith(name + " "))
        .filter(sample -> Arrays.stream(labels).allMatch(sample::contains));
  }
}
