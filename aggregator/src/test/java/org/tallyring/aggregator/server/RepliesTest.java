package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.topology.window.WindowLevel;

/** HTTP behavior common to all routes: ETags, compression, allowed methods and CORS. */
final class RepliesTest {

  private static final String ALLOWED_ORIGIN = "https://shop.example";
  private static final String CLICKS = "/v1/namespaces/default/metrics/clicks";
  private static final long LAST_HOUR = Instant.parse("2026-01-15T09:00:00Z").toEpochMilli();

  /** The smallest positive integer that a JavaScript number cannot represent. */
  private static final long LARGE = (1L << 53) + 1;

  private static RunningAggregator running;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    running = new RunningAggregator(Set.of(ALLOWED_ORIGIN));
    running.shards.count(FakeShards.window(WindowLevel.HOUR, LAST_HOUR), "a", LARGE);
    for (int i = 0; i < 50; i++) {
      running.shards.count(FakeShards.window(WindowLevel.ALL, 0), "key " + i, 1);
    }
    await().until(() -> running.get(CLICKS + "/top-k?k=50").body().contains("key 49"));
  }

  @AfterAll
  static void stop() {
    running.close();
  }

  @Test
  void returns304UntilTheResultChanges() throws Exception {
    String target = CLICKS + "/top-k?window=hour&at=2026-01-15T09";
    String tag = running.get(target).headers().firstValue("etag").orElseThrow();

    running.clock.advance(Duration.ofMinutes(1));
    HttpResponse<String> again = getWithHeader(target, "if-none-match", tag);
    assertThat(again.statusCode()).as("only as_of is another").isEqualTo(304);
    assertThat(again.body()).isEmpty();
    assertThat(getWithHeader(target + "&numbers=text", "if-none-match", tag).statusCode())
        .isEqualTo(200);

    running.shards.correct(FakeShards.window(WindowLevel.HOUR, LAST_HOUR), "b", 1);
    await()
        .until(() -> getWithHeader(target, "if-none-match", "W/\"x\", " + tag).statusCode() == 200);
  }

  @Test
  void aRepeatedRankingHasAMaxAgeAndFollowsTheHeadersOfEachRequest() throws Exception {
    String target = CLICKS + "/top-k?k=49";
    HttpResponse<String> first = running.get(target);
    String tag = first.headers().firstValue("etag").orElseThrow();

    assertThat(getWithHeader(target, "if-none-match", tag).statusCode()).isEqualTo(304);
    assertThat(getWithHeader(target, "accept-encoding", "gzip").headers().map())
        .containsEntry("content-encoding", List.of("gzip"));
    assertThat(running.get(target).headers().allValues("cache-control"))
        .singleElement(STRING)
        .matches("no-cache, max-age-ms=\\d+");
    assertThat(running.get(CLICKS + "/counts/a").headers().allValues("cache-control"))
        .containsExactly("no-cache");
  }

  @ParameterizedTest
  @CsvSource({"format", "%66orm%61t"})
  void streamsADownloadHoweverItsParameterIsEncoded(String format) throws Exception {
    HttpResponse<String> download =
        running.get(CLICKS + "/ranking?page_size=all&" + format + "=csv");

    assertThat(download.headers().allValues("transfer-encoding")).containsExactly("chunked");
  }

  @Test
  void writesCountsAsStringsOnRequest() throws Exception {
    String target = CLICKS + "/top-k?k=1&window=hour&at=2026-01-15T09";
    assertThat(running.get(target).body())
        .contains("\"items\":[{\"id\":\"a\",\"count\":" + LARGE + ",\"rank\":1}]");
    assertThat(running.get(target + "&numbers=text").body())
        .contains("\"items\":[{\"id\":\"a\",\"count\":\"" + LARGE + "\",\"rank\":1}]");
  }

  @ParameterizedTest
  @CsvSource({
    CLICKS + "/top-k?k=50,        \"items\"",
    "/openapi.json,               \"paths\"",
    "/page/alerts.js,             showPage",
  })
  void compressesResponsesOnlyIfTheClientAcceptsGzip(String target, String content)
      throws Exception {
    HttpResponse<byte[]> compressed =
        HttpClient.newHttpClient()
            .send(
                HttpRequest.newBuilder(running.uri(target))
                    .header("accept-encoding", "gzip")
                    .build(),
                BodyHandlers.ofByteArray());

    assertThat(compressed.headers().firstValue("content-encoding")).hasValue("gzip");
    assertThat(new GZIPInputStream(new ByteArrayInputStream(compressed.body())).readAllBytes())
        .asString()
        .contains(content);
    assertThat(running.get(target).headers().firstValue("content-encoding")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "/top-k                                    | OPTIONS, GET, HEAD",
        "/v1/namespaces/default                    | OPTIONS, GET, HEAD, PATCH, DELETE",
        "/v1/namespaces/default/metrics/clicks     | OPTIONS, GET, HEAD, PUT, DELETE",
        "/v1/namespaces/default/events             | OPTIONS, GET, HEAD, POST",
      })
  void listsThePathsMethodsInTheAllowHeader(String path, String methods) throws Exception {
    HttpResponse<String> options = method("OPTIONS", path);
    assertThat(options.statusCode()).isEqualTo(204);
    assertThat(options.headers().firstValue("allow")).hasValue(methods);

    HttpResponse<String> rejected = method(methods.contains("PATCH") ? "PUT" : "PATCH", path);
    assertThat(rejected.statusCode()).isEqualTo(405);
    assertThat(rejected.headers().firstValue("allow")).hasValue(methods);
  }

  @ParameterizedTest
  @CsvSource({
    // header, value, whether a write is allowed
    "origin,         https://elsewhere.example, false",
    "origin,         null,                      false",
    "origin,         https://shop.example,      true",
    "sec-fetch-site, cross-site,                false",
    "sec-fetch-site, same-site,                 false",
    "sec-fetch-site, same-origin,               true",
    "sec-fetch-site, none,                      true",
    "user-agent,     curl,                      true",
  })
  void rejectsWritesFromOriginsThatAreNotAllowed(String header, String value, boolean isAllowed)
      throws Exception {
    int before = running.shards.recorded().size();

    HttpResponse<String> response =
        running.post(
            "/v1/namespaces/default/events",
            "{\"key\":\"a\",\"metric\":\"clicks\"}",
            header,
            value);

    assertThat(response.statusCode()).as(response.body()).isEqualTo(isAllowed ? 200 : 403);
    assertThat(running.shards.recorded()).hasSize(before + (isAllowed ? 1 : 0));
    if (!isAllowed) {
      assertThat(new ObjectMapper().readTree(response.body()).path("reason").textValue())
          .isEqualTo("FOREIGN_SITE");
    }
    assertThat(getWithHeader("/top-k", header, value).statusCode()).as("reading").isEqualTo(200);
  }

  @Test
  void sendsCorsHeadersToAnAllowedOrigin() throws Exception {
    assertThat(
            getWithHeader("/top-k", "origin", ALLOWED_ORIGIN)
                .headers()
                .firstValue("access-control-allow-origin"))
        .hasValue(ALLOWED_ORIGIN);
    assertThat(
            getWithHeader("/top-k", "origin", "https://elsewhere.example")
                .headers()
                .firstValue("access-control-allow-origin"))
        .isEmpty();

    HttpResponse<String> options =
        running.send(
            HttpRequest.newBuilder(running.uri("/v1/namespaces/default/events"))
                .method("OPTIONS", BodyPublishers.noBody())
                .headers(
                    "origin",
                    ALLOWED_ORIGIN,
                    "access-control-request-method",
                    "POST",
                    "access-control-request-headers",
                    "content-type,authorization"));
    assertThat(options.headers().firstValue("access-control-allow-origin"))
        .hasValue(ALLOWED_ORIGIN);
    assertThat(options.headers().firstValue("access-control-allow-methods").orElse(""))
        .contains("POST");
    assertThat(options.headers().firstValue("access-control-allow-headers").orElse(""))
        .contains("content-type", "authorization");
  }

  private static HttpResponse<String> getWithHeader(String target, String header, String value)
      throws IOException, InterruptedException {
    return running.send(HttpRequest.newBuilder(running.uri(target)).header(header, value));
  }

  private static HttpResponse<String> method(String method, String target)
      throws IOException, InterruptedException {
    return running.send(
        HttpRequest.newBuilder(running.uri(target)).method(method, BodyPublishers.noBody()));
  }
}
