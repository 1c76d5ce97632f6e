package org.tallyring.aggregator.web.http;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.aggregator.fake.FakeRequest;
import org.tallyring.aggregator.server.AggregatorConfig;
import org.tallyring.aggregator.server.AggregatorServer;
import org.tallyring.aggregator.web.RoutesTest;
import org.tallyring.rpc.authentication.AuthSettings;
import org.tallyring.rpc.authentication.Authenticator;
import org.tallyring.rpc.authentication.CallerFile;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.rpc.overload.ServerLimits;
import org.tallyring.transport.credential.Credentials;
import org.tallyring.transport.credential.ShownToken;

/** Calls every route for the namespace "shop" with every role, and without a token. */
final class RoutePermissionsTest {

  private static final String ANONYMOUS = "nobody";

  /** The roles that may call each route. */
  private static final String PERMITTED =
      """
      DELETE /v1/bookies/{bookie}: admin:*
      DELETE /v1/namespaces/{namespace}: admin:shop admin:*
      DELETE /v1/namespaces/{namespace}/keys: admin:shop admin:*
      DELETE /v1/namespaces/{namespace}/keys/{key}: admin:shop admin:*
      DELETE /v1/namespaces/{namespace}/metrics/{metric}: admin:shop admin:*
      DELETE /v1/namespaces/{namespace}/thresholds/{rule}: admin:shop admin:*
      DELETE /v1/namespaces/{namespace}/webhooks/{webhook}: admin:shop admin:*
      DELETE /v1/session: everybody
      DELETE /v1/shards/{shard}/drain: admin:*
      DELETE /v1/snapshots/{snapshot}: admin:shop admin:*
      GET /healthz: everybody
      GET /livez: everybody
      GET /metrics: read:* admin:* metrics:*
      GET /readyz: everybody
      GET /top-k: read:shop admin:shop read:* admin:*
      GET /v1/bookies: read:* admin:*
      GET /v1/cluster: everybody who is known
      GET /v1/decisions: read:* admin:*
      GET /v1/events: read:shop admin:shop read:* admin:*
      GET /v1/namespaces: everybody who is known
      GET /v1/namespaces/{namespace}: read:shop write:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/events: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/funnel: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/incidents: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics/{metric}: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics/{metric}/anomalies: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics/{metric}/cohorts: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics/{metric}/counts: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics/{metric}/counts/{key}: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics/{metric}/ranking: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics/{metric}/ranks: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics/{metric}/ranks/{key}: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics/{metric}/series: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics/{metric}/series/{key}: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics/{metric}/top-k: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics/{metric}/top-k/stream: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics/{metric}/total: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/metrics/{metric}/trending: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/thresholds: read:shop admin:shop read:* admin:*
      GET /v1/namespaces/{namespace}/webhooks: admin:shop admin:*
      GET /v1/ranges: read:* admin:*
      GET /v1/session: everybody who is known
      GET /v1/shards: everybody who is known
      GET /v1/snapshots: admin:shop read:* admin:*
      GET /v1/status: read:* admin:*
      GET /v1/usage: read:other read:shop admin:shop read:* admin:*
      PATCH /v1/cluster: admin:*
      PATCH /v1/namespaces/{namespace}: admin:shop admin:*
      POST /v1/batch: write:shop admin:shop admin:*
      POST /v1/bookies/{bookie}/accept-loss: admin:*
      POST /v1/namespaces: admin:shop admin:*
      POST /v1/namespaces/{namespace}/attributes: write:shop admin:shop admin:*
      POST /v1/namespaces/{namespace}/events: write:shop admin:shop admin:*
      POST /v1/namespaces/{namespace}/metrics: admin:shop admin:*
      POST /v1/namespaces/{namespace}/query: read:shop admin:shop read:* admin:*
      POST /v1/namespaces/{namespace}/webhooks/{webhook}/test: admin:shop admin:*
      POST /v1/rebalance: admin:*
      POST /v1/session: everybody
      POST /v1/shards/{shard}/drain: admin:*
      POST /v1/snapshots: admin:shop admin:*
      POST /v1/snapshots/{snapshot}/restore: admin:*
      POST /v1/track: write:shop admin:shop admin:*
      POST /v1/upgrade/finalize: admin:*
      POST /v1/upgrade/hold: admin:*
      POST /v1/{route}: write:shop admin:shop admin:*
      PUT /v1/namespaces/{namespace}/limits: admin:*
      PUT /v1/namespaces/{namespace}/metrics/{metric}: admin:shop admin:*
      PUT /v1/namespaces/{namespace}/metrics/{metric}/labels/{label}: admin:shop admin:*
      PUT /v1/namespaces/{namespace}/thresholds/{rule}: admin:shop admin:*
      PUT /v1/namespaces/{namespace}/webhooks/{webhook}: admin:shop admin:*
      """;

  @TempDir Path directory;

  private final Map<String, String> tokens = new LinkedHashMap<>();
  private final HttpClient client = HttpClient.newHttpClient();
  private AggregatorServer server;

  @BeforeEach
  void start() {
    Path callers = directory.resolve("callers");
    CallerFile file = new CallerFile(callers);
    String peer = file.add("peer", Grant.parse("", "peer"), null);
    tokens.put(ANONYMOUS, "");
    for (String role :
        List.of(
            "read:other",
            "read:shop",
            "write:shop",
            "admin:shop",
            "read:*",
            "admin:*",
            "metrics:*")) {
      tokens.put(
          role, file.add(role.replace(':', '-').replace("*", "all"), Grant.parse("", role), null));
    }
    // There is no shard, so an authorized request may fail, but not with 401 or 403.
    server =
        AggregatorServer.start(
            new AggregatorConfig(
                "127.0.0.1",
                0,
                List.of("127.0.0.1:1"),
                InstantSource.system(),
                new PrometheusMeterRegistry(PrometheusConfig.DEFAULT),
                Set.of(),
                new ServerSecurity(
                    null,
                    Authenticator.of(new AuthSettings(callers, null), InstantSource.system()),
                    Credentials.of(null, ShownToken.of(peer)),
                    null),
                ServerLimits.DEFAULT));
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private HttpResponse<String> send(String method, String path, String... headers) {
    return sendAsync(method, path, headers).join();
  }

  private CompletableFuture<HttpResponse<String>> sendAsync(
      String method, String path, String... headers) {
    String body =
        switch (path) {
          case "/v1/namespaces" -> "{\"name\":\"shop\"}";
          case "/v1/snapshots" -> "{\"name\":\"monday\",\"namespace\":\"shop\"}";
          case "/v1/batch", "/v1/track", "/v1/b" -> "{\"writeKey\":\"shop\",\"batch\":[]}";
          default -> "{}";
        };
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
            .method(
                method,
                method.equals("GET") ? BodyPublishers.noBody() : BodyPublishers.ofString(body))
            .header("content-type", "application/json");
    if (headers.length > 0) {
      request.headers(headers);
    }
    return client.sendAsync(request.build(), BodyHandlers.ofString());
  }

  private CompletableFuture<HttpResponse<String>> callRoute(String route, String token) {
    String method = route.substring(0, route.indexOf(' '));
    String path =
        route
            .substring(route.indexOf(' ') + 1)
            .replace("{namespace}", "shop")
            .replace("{route}", "b")
            .replaceAll("\\{\\w+}", "x");
    String target =
        path.equals("/top-k") || path.equals("/v1/events") ? path + "?namespace=shop" : path;
    return token.isEmpty()
        ? sendAsync(method, target)
        : sendAsync(method, target, "authorization", "Bearer " + token);
  }

  private String describeRoles(List<String> permitted) {
    if (permitted.size() == tokens.size()) {
      return "everybody";
    }
    return permitted.size() == tokens.size() - 1 && !permitted.contains(ANONYMOUS)
        ? "everybody who is known"
        : String.join(" ", permitted);
  }

  @Test
  void everyRouteAdmitsExactlyThePermittedRoles() {
    Set<String> routes = RoutesTest.apiRoutes(server);
    routes.add("GET /metrics");
    Map<String, CompletableFuture<HttpResponse<String>>> responses = new LinkedHashMap<>();
    for (String route : routes) {
      tokens.forEach((role, token) -> responses.put(route + role, callRoute(route, token)));
    }
    StringBuilder table = new StringBuilder();
    for (String route : routes) {
      List<String> permitted =
          tokens.keySet().stream()
              .filter(role ->
                  requireNonNull(responses.get(route + role)).join().statusCode()
                      != (role.equals(ANONYMOUS) ? 401 : 403))
              .toList();
      table.append(route).append(": ").append(describeRoles(permitted)).append('\n');
    }
    assertThat(table.toString()).isEqualTo(PERMITTED);
  }

  @Test
  void theWebUiAndTheDocsArePublicOnlyForReading() {
    for (String path : List.of("/", "/openapi.json", "/page/icon.svg", "/docs")) {
      assertThat(send("GET", path).statusCode()).as(path).isEqualTo(200);
      assertThat(send("POST", path).statusCode()).as(path).isEqualTo(405);
    }
  }

  @Test
  void aBrowserSessionAuthenticatesWithAnHttpOnlyCookie() throws Exception {
    HttpRequest login =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/v1/session"))
            .header("content-type", "application/json")
            .POST(BodyPublishers.ofString("{\"token\":\"" + tokens.get("read:shop") + "\"}"))
            .build();
    HttpResponse<String> loggedIn = client.send(login, BodyHandlers.ofString());
    assertThat(loggedIn.body()).isEqualTo("{\"caller\":\"read-shop\",\"may\":[\"read:shop\"]}");
    String cookie = loggedIn.headers().firstValue("set-cookie").orElseThrow();
    assertThat(cookie).contains("HTTPOnly", "SameSite=Strict");
    String cookieHeader = cookie.substring(0, cookie.indexOf(';'));
    assertThat(send("GET", "/v1/session", "cookie", cookieHeader).statusCode()).isEqualTo(200);
    assertThat(send("GET", "/v1/ranges", "cookie", cookieHeader).statusCode()).isEqualTo(403);
    HttpResponse<String> unknown = send("GET", "/v1/session");
    assertThat(unknown.statusCode()).isEqualTo(401);
    assertThat(unknown.headers().firstValue("www-authenticate")).hasValue("Bearer");
  }

  @Test
  void theCookieAuthorizesNothingFromAnotherOrigin() {
    assertThat(credentialOfPage("sec-fetch-site", "same-origin")).isEqualTo("Bearer secret");
    assertThat(credentialOfPage("sec-fetch-site", "same-site")).isNull();
    assertThat(credentialOfPage("origin", "https://shop.example")).isNull();
  }

  private static @Nullable String credentialOfPage(String header, String value) {
    return RestCredentials.of(
        FakeRequest.withHeaders(
            "host",
            "tally.shop.example",
            "cookie",
            RestCredentials.COOKIE + "=secret",
            header,
            value));
  }
}
