package org.tallyring.systemtests.ui;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Page;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;

/** Runs Segment's own SDKs for Java and for browsers against a standalone. */
@Tag(Tier.INTEGRATIONS)
@SuppressWarnings("NullAway.Init")
final class SegmentSdksIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Path PROJECT =
      BuildPaths.root().resolve("tests/system-tests/src/test/projects/segment");

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Processes processes = new Processes();

  /** Serves a page of another origin. */
  private static HttpServer shop;

  private static String shopOrigin;
  private static String address;
  @AutoClose private static ClusterApi api;

  @BeforeAll
  static void start() throws IOException {
    Prerequisites.programs("bash", "npm", "tar");
    TallyProcess install =
        processes.startScript(
            PROJECT.resolve("install"),
            processes.directory(),
            Map.of(
                "JAVA_HOME", System.getProperty("java.home"),
                "MAVEN", System.getProperty("tally.maven"),
                "PLUGINS", System.getProperty("tally.maven.plugins"),
                "REPOSITORY", System.getProperty("tally.maven.repository")));
    int port = Ports.base(0, 1, 20);
    address = "127.0.0.1:" + port;
    shop = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    shop.createContext(
        "/",
        exchange -> {
          exchange.getResponseHeaders().set("content-type", "text/html");
          // Whatever its settings, the SDK can reach no other host.
          exchange
              .getResponseHeaders()
              .set("content-security-policy", "default-src 'self' http://" + address);
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    shop.start();
    shopOrigin = "http://127.0.0.1:" + shop.getAddress().getPort();
    processes
        .start(
            "standalone",
            List.of("-Xmx256m", "-XX:TieredStopAtLevel=1"),
            List.of(
                "standalone",
                "--shards=1",
                "--data=" + processes.directory().resolve("data"),
                "--sites=" + shopOrigin,
                "--port=" + port))
        .awaitOutput("tallyring is ready", TIMEOUT);
    api = new ClusterApi(address);
    assertThat(install.awaitExit(TIMEOUT)).as(install.stdout() + install.stderr()).isZero();
  }

  @AfterAll
  static void stop() {
    if (shop != null) {
      shop.stop(0);
    }
  }

  private static long countOfLastHour(String key) {
    return api.get("/v1/namespaces/default/metrics/clicks/counts/" + key + "?last=1h")
        .body()
        .path("count")
        .asLong(-1);
  }

  @Test
  void theJavaSdkNeedsOnlyTheHost() {
    TallyProcess sdk =
        processes.startProgram(
            "sdk",
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                processes.directory().resolve("lib") + "/*",
                PROJECT.resolve("Track.java").toString(),
                "http://" + address,
                "default"),
            Map.of());

    assertThat(sdk.awaitExit(TIMEOUT)).as(sdk.stderr()).isZero();
    assertThat(sdk.stdout().lines()).containsExactly("sent identify", "sent track", "sent track");
    assertThat(countOfLastHour("java")).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"standard, -72, a g i p s t", "batching, 1, b"})
  void theBrowserSdkCountsNowOnADeviceWithAWrongClock(String strategy, int hours, String routes)
      throws IOException {
    Page page = tab.page();
    List<String> responses = new ArrayList<>();
    page.onResponse(response -> {
      if (response.request().method().equals("POST")) {
        responses.add(response.status() + " " + response.url());
      }
    });
    Instant now = Instant.now().plus(Duration.ofHours(hours));
    page.clock().setSystemTime(now.toEpochMilli());
    page.addInitScript(Files.readString(processes.directory().resolve("analytics.js")));
    page.navigate(shopOrigin);

    page.evaluate(
        """
        async ([host, strategy]) => {
          const apiHost = `${host}/v1`;
          const deliveryStrategy = { strategy, config: { size: 6, credentials: "include" } };
          const [analytics] = await AnalyticsNext.AnalyticsBrowser.load({
            writeKey: "default",
            cdnURL: location.origin,
            cdnSettings: {
              integrations: { "Segment.io": { apiKey: "default", apiHost, protocol: "http", deliveryStrategy } },
              metrics: { sampleRate: 0, host: apiHost },
            },
          });
          await analytics.page();
          await analytics.screen("cart");
          await analytics.identify("ada");
          await analytics.group("acme");
          await analytics.alias("lovelace");
          await analytics.track("Clicks", { product_id: strategy });
        }\
        """,
        List.of(address, strategy));

    List<String> expected =
        Stream.of(routes.split(" ")).map(("200 http://" + address + "/v1/")::concat).toList();
    page.waitForCondition(() -> responses.size() >= expected.size());
    assertThat(responses).containsExactlyInAnyOrderElementsOf(expected);
    await().until(() -> countOfLastHour(strategy), count -> count == 1);
  }
}
