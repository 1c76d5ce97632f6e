package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.client.TallyringClient;
import org.tallyring.rpc.authentication.CallerFile;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** The web UI of a secured server, for a reader and for an admin. */
@Tag(Tier.INTEGRATIONS)
final class RolesIT {

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Processes processes = new Processes();

  /** Serves the page of another origin. */
  private static HttpServer shop;

  private static String shopOrigin;

  private static String origin;
  private static String reader;
  private static String site;
  private static String admin;
  private static String leaver;
  private static CallerFile callers;
  @AutoClose private static TallyringClient client;

  @BeforeAll
  static void start() throws IOException {
    shop = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    shop.createContext(
        "/",
        exchange -> {
          exchange.getResponseHeaders().set("content-type", "text/html");
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    shop.start();
    shopOrigin = "http://127.0.0.1:" + shop.getAddress().getPort();
    Path data = processes.directory().resolve("data");
    int port = Ports.base(0, 1, 20);
    origin = "https://127.0.0.1:" + port;
    processes
        .start(
            "standalone",
            List.of("-Xmx256m", "-XX:TieredStopAtLevel=1"),
            List.of(
                "standalone",
                "--secure",
                "--shards=1",
                "--ranges=4",
                "--data=" + data,
                "--sites=" + shopOrigin,
                "--port=" + port))
        .awaitOutput("tallyring is ready", Duration.ofSeconds(60));
    SecurityDirectory security = new SecurityDirectory(data.resolve("security"));
    callers = new CallerFile(security.callers());
    site = callers.add("site", Grant.parse("role", "ingest:default"), null);
    reader = callers.add("reader", Grant.parse("role", "read:default,admin:other"), null);
    leaver = callers.add("leaver", Grant.parse("role", "read:default"), null);
    admin = callers.add("owner", Grant.parse("role", "admin:default"), null);
    client = client(port, security, admin);
    // The server reloads its callers a moment after they change.
    await().ignoreExceptions().until(() -> client.count("clicks", "lamp") == 0);
    client.record("clicks", "lamp");
    client.record("clicks", "../desk");
    client.flush();
  }

  @AfterAll
  static void stop() {
    shop.stop(0);
  }

  private static TallyringClient client(int port, SecurityDirectory security, String token) {
    return TallyringClient.builder()
        .servers("127.0.0.1:" + port)
        .tls(security.authority())
        .token(token)
        .build();
  }

  private static void signIn(String token) {
    tab.field("Token").fill(token);
    tab.field("Token").press("Enter");
  }

  @Test
  void anAllowedOriginRecordsBeaconsAndTracedRequests() {
    // A new context may abort the connections that it is still opening, with ERR_NETWORK_CHANGED.
    // So the context has used the network before the requests under test.
    tab.page().navigate(origin + "/livez");
    tab.page().navigate(shopOrigin);

    Object statuses =
        tab.page()
            .evaluate(
                """
                async ([server, token]) => {
                  const track = { writeKey: `default:${token}`, event: "clicks", properties: { product_id: "beacon" } };
                  navigator.sendBeacon(`${server}/v1/track`, new Blob([JSON.stringify(track)], { type: "application/json" }));
                  const post = async (key, options) => (await fetch(`${server}/v1/namespaces/default/events`,
                    { method: "POST", body: JSON.stringify({ key, metric: "clicks" }), ...options })).status;
                  const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
                  return [
                    await post("traced", { headers: { authorization: `Bearer ${token}`, traceparent } }),
                    await post("anonymous", { credentials: "include" }),
                  ];
                }\
                """,
                List.of(origin, site));

    Assertions.assertThat(statuses).isEqualTo(List.of(200, 401));
    await().until(() -> client.count("clicks", "beacon") == 1);
  }

  @Test
  void aReaderSeesNoAdminControls() {
    tab.open(origin + "/key?key=lamp");
    signIn("wrong");
    assertThat(tab.find("#login [role=alert]")).hasText("The token is invalid or has expired.");
    tab.assertAccessible();
    signIn(reader);

    tab.assertRows("#tiles li", "strong", List.of("1"));
    assertThat(tab.find("main button:visible")).hasCount(0);

    tab.open(origin + "/alerts");
    assertThat(tab.find("#rules")).containsText("No rules");
    assertThat(tab.find("main button:visible, main input:visible, #webhooks:visible")).hasCount(0);
    assertThat(tab.find("#warning")).isEmpty();

    tab.button("Sign out").click();
    assertThat(tab.field("Token")).isVisible();
  }

  @Test
  void aRevokedTokenClearsThePage() {
    tab.open(origin + "/key?key=lamp");
    signIn(leaver);
    tab.assertRows("#tiles li", "strong", List.of("1"));

    callers.remove("leaver");

    assertThat(tab.field("Token")).isVisible();
    assertThat(tab.find("#tiles li, tbody tr, canvas, header option")).hasCount(0);
  }

  @Test
  void signingOutInAnotherTabClearsThePage() {
    tab.open(origin + "/");
    signIn(reader);
    assertThat(tab.find("#ranking")).containsText("lamp");

    Page other = tab.page().context().newPage();
    other.navigate(origin + "/docs");
    other.locator("header button").click();
    assertThat(other.locator("header button")).isHidden();
    assertThat(other.locator(".route").first()).isVisible();

    assertThat(tab.field("Token")).isVisible();
    assertThat(tab.find("body")).not().containsText("lamp");
  }

  @Test
  void aFirstVisitShowsNoErrorAndEscapeKeepsTheSignIn() {
    tab.open(origin + "/cluster");
    tab.field("Token").press("Escape");
    tab.page().keyboard().press("Escape");

    assertThat(tab.find(":is(#warning, .error):not(:empty)")).hasCount(0);
    signIn(reader);
    assertThat(tab.button("Sign out")).isVisible();
  }

  @Test
  void anIngestTokenSeesNoNamespace() {
    tab.open(origin + "/");
    signIn(site);

    assertThat(tab.find("#warning")).containsText("Your token cannot read any namespace.");
    assertThat(tab.button("Sign out")).isVisible();
  }

  @Test
  void anAdminDeletesAKeyAfterConfirming() {
    tab.open(origin + "/key?key=..%2Fdesk");
    signIn(admin);

    tab.button("Delete key").press("Enter");
    assertThat(tab.button("Cancel")).isFocused();
    tab.page().keyboard().press("Enter");
    assertThat(tab.find("dialog")).hasCount(0);
    assertThat(client.count("clicks", "../desk")).isEqualTo(1);

    tab.button("Delete key").click();
    tab.button("Delete permanently").click();
    assertThat(tab.find("#ranking-rows bdi")).hasText(new String[] {"lamp"});
    assertThat(client.count("clicks", "../desk")).isZero();
  }

  @Test
  void anotherCallerInAnotherTabClearsTheSigningSecret() {
    tab.open(origin + "/alerts");
    signIn(admin);
    tab.find("#webhook [name=name]").fill("chat");
    tab.find("#webhook [name=url]").fill(shopOrigin);
    tab.button("Add webhook").click();
    assertThat(tab.find("#outcome")).containsText("whsec_");

    Page other = tab.page().context().newPage();
    other.navigate(origin + "/docs");
    other.evaluate(
        "token => import('/page/api/session.js').then(api => api.signIn(token))", reader);

    assertThat(tab.find("#webhooks")).hasCount(0);
    assertThat(tab.find("#rules")).isVisible();
    assertThat(tab.find("body")).not().containsText("whsec_");
  }

  @Test
  void aFailedSignOutSaysSo() {
    tab.open(origin + "/");
    signIn(reader);
    assertThat(tab.find("#ranking")).containsText("lamp");
    tab.page().route("**/v1/session", Route::abort);

    tab.button("Sign out").click();

    assertThat(tab.find("header [role=alert]")).containsText("You are still signed in.");
  }
}
