package org.tallyring.systemtests.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;

/** Runs nginx with the configuration of the manual, in front of one aggregator. */
public final class Nginx implements AutoCloseable {

  private static final Pattern CONFIGURATION = Pattern.compile("(?s)```nginx\n(.*?)```");

  /** The statuses that {@link #respondWith} can inject. */
  private static final List<Integer> STATUSES =
      List.of(200, 302, 400, 401, 403, 404, 408, 413, 429, 500, 502, 503, 504, 522);

  private final Path directory;
  private final int port;
  private final TallyProcess process;

  private Nginx(Processes processes, String aggregator) throws IOException {
    directory = Files.createTempDirectory(processes.directory(), "nginx");
    port = Ports.base(0, 1);
    Matcher manual =
        CONFIGURATION.matcher(
            Files.readString(BuildPaths.root().resolve("docs/guides/proxies.md")));
    assertThat(manual.find()).isTrue();
    String servers =
        manual
            .group(1)
            .replace("127.0.0.1:7070", aggregator)
            .replace("server {", "server {" + injections())
            .replace("listen 8080", "listen 127.0.0.1:" + port)
            .replace("listen 8081", "listen " + grpcAddress());
    process = run(processes, directory, servers);
  }

  /** With a body, because nginx would otherwise close the connection instead of sending a 408. */
  private String injections() {
    return STATUSES.stream()
        .map(
            status -> "if (-f %s) { return %s '/injected'; }\n".formatted(switchOf(status), status))
        .collect(Collectors.joining());
  }

  private Path switchOf(int status) {
    return directory.resolve("respond-" + status);
  }

  /** Responds to every request with an HTTP status, until {@link #forward}. */
  public void respondWith(int status) throws IOException {
    assertThat(status).isIn(STATUSES);
    Files.writeString(directory.resolve("access.log"), "");
    Files.createFile(switchOf(status));
  }

  /** Forwards requests again. */
  public void forward() throws IOException {
    for (int status : STATUSES) {
      Files.deleteIfExists(switchOf(status));
    }
  }

  /** Counts the requests since {@link #respondWith} that have a text in their path. */
  public long requests(String text) throws IOException {
    return Files.readAllLines(directory.resolve("access.log")).stream()
        .filter(line -> line.contains(text))
        .count();
  }

  /** Starts nginx in front of an aggregator, {@code host:port}. */
  public static Nginx start(Processes processes, String aggregator) throws IOException {
    return new Nginx(processes, aggregator);
  }

  /** Starts nginx with other contents of its {@code http} block, and waits until it listens. */
  public static TallyProcess run(Processes processes, Path directory, String servers)
      throws IOException {
    Prerequisites.programs("nginx");
    // Limits, timeouts and buffering keep their defaults. Only root evaluates "user", whose default
    // group may not exist.
    Path configuration =
        Files.writeString(
            directory.resolve("nginx.conf"),
            """
            user root; daemon off; master_process off; pid nginx.pid; error_log stderr;
            events {}
            http {
              access_log access.log; client_body_temp_path body; proxy_temp_path proxy;
              fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
              %s
            }
            """
                .formatted(servers));
    TallyProcess nginx =
        processes.startProgram(
            "nginx",
            List.of(
                "nginx",
                "-e",
                "stderr",
                "-p",
                directory.toString(),
                "-c",
                configuration.toString()),
            Map.of());
    await().until(() -> Files.exists(directory.resolve("nginx.pid")) || !nginx.isAlive());
    assertThat(nginx.isAlive()).as(nginx.stderr()).isTrue();
    return nginx;
  }

  /** The URL of REST and the web UI, without a trailing slash. */
  public String url() {
    return "http://127.0.0.1:" + port + "/tally";
  }

  /** The {@code host:port} of gRPC. */
  public String grpcAddress() {
    return "127.0.0.1:" + (port + 1);
  }

  @Override
  public void close() {
    process.terminate();
  }
}
