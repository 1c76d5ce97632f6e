package org.tallyring.systemtests;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.deque.html.axecore.playwright.AxeBuilder;
import com.google.protobuf.ByteString;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ColorScheme;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.Chromium;
import org.tallyring.systemtests.process.Processes;

/** The pages in a browser, as a person sees and uses them. Needs {@code chromium} on the PATH. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class PagesIT {

  private static final List<String> ODD_KEYS =
      List.of(
          "<img src=x onerror=alert(1)>",
          "\"quotes' & <b>tags</b>",
          "\u202eright to left",
          "a/../b",
          "k".repeat(2048));

  @RegisterExtension static final Processes processes = new Processes();

  private static Chromium chromium;
  private static Standalone cluster;

  private final List<String> complaints = new CopyOnWriteArrayList<>();
  private BrowserContext context;
  private Page page;

  @BeforeAll
  static void start() {
    Optional<Chromium> found = Chromium.find();
    assumeTrue(found.isPresent(), "chromium is not on the PATH");
    chromium = found.get();
    cluster = Standalone.start(processes);
  }

  @AfterAll
  static void stop() {
    if (chromium != null) {
      chromium.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  @BeforeEach
  void open() {
    context = chromium.newContext();
    page = context.newPage();
    page.onPageError(complaints::add);
    page.onConsoleMessage(
        message -> {
          if (message.type().equals("error") || message.type().equals("warning")) {
            complaints.add(message.text());
          }
        });
    page.onRequest(
        request -> {
          if (!request.url().startsWith(url("/"))) {
            complaints.add("asked another host: " + request.url());
          }
        });
  }

  @AfterEach
  void closePage() {
    context.close();
  }

  private static String url(String target) {
    return "http://" + cluster.address() + target;
  }

  private static void record(String key, long delta) {
    cluster
        .api()
        .counters()
        .record(
            RecordRequest.newBuilder()
                .addIncrements(
                    Increment.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setMetric("clicks")
                        .setDelta(delta))
                .build());
  }

  private Locator row(int rank) {
    return page.locator("#ranking tbody tr").nth(rank - 1);
  }

  private void assertAccessible() {
    assertThat(new AxeBuilder(page).analyze().getViolations()).isEmpty();
  }

  @Test
  @Order(1)
  void anEmptyClusterShowsHowToFillItAndEachClickIsSeen() {
    page.navigate(url("/"));
    assertThat(page.locator("#empty")).containsText("tally record oak-desk --server");
    assertAccessible();

    record("oak-desk", 2);
    assertThat(row(1)).containsText("oak-desk");
    record("lamp", 3);
    assertThat(row(1)).containsText("lamp");
    assertThat(row(2)).containsText("oak-desk");
    assertThat(page.locator("#empty")).isHidden();
    assertThat(page.locator("#truth")).containsText("exact · 8 of 8 ranges");
    assertThat(page.locator("#cluster")).containsText("3 live");
    assertThat(page.locator("#totals button").first()).hasText("5");
    assertThat(page.locator("#ranking .course svg").first()).isVisible();
    assertThat(complaints).isEmpty();
  }

  @Test
  @Order(2)
  void theQuestionIsAskedByKeyboardAndStandsInTheAddress() {
    record("oak-desk", 1);
    page.navigate(url("/"));
    assertThat(row(1)).isVisible();

    page.getByLabel("Period").focus();
    page.keyboard().type("day");
    page.waitForURL("**/?namespace=default&metric=clicks&window=day&at=current&k=10");
    assertThat(row(1)).isVisible();
    assertThat(page.locator("#truth")).containsText("00:00 UTC");
    String shared = page.url();

    page.goBack();
    assertThat(page.locator("#truth")).containsText("all time");
    page.navigate(shared);
    assertThat(page.getByLabel("Period")).hasValue("day");
    assertThat(complaints).isEmpty();
  }

  @Test
  @Order(2)
  void anEmptyPeriodIsNotTakenForAnEmptyMetric() {
    record("oak-desk", 1);
    page.navigate(url("/?metric=clicks&window=month&at=2012-07"));
    assertThat(page.locator("#empty")).containsText("Nothing is counted in clicks in this period");
    assertThat(page.locator("#empty pre")).isHidden();
    assertAccessible();

    page.getByText("Show all that was ever counted").click();
    assertThat(row(1)).containsText("oak-desk");
    assertThat(page.locator("#truth")).containsText("all time");
    assertThat(complaints).isEmpty();
  }

  @Test
  @Order(3)
  void textStaysTextAndEachKeyHasItsPage() {
    long count = 1_000;
    for (String key : ODD_KEYS) {
      record(key, count--);
    }
    for (int i = 0; i < ODD_KEYS.size(); i++) {
      page.navigate(url("/"));
      assertThat(row(i + 1).locator("bdi")).hasText(ODD_KEYS.get(i));
      row(i + 1).locator("a").click();
      assertThat(page.locator("h1 bdi")).hasText(ODD_KEYS.get(i));
      assertThat(page.locator("#counts tbody button").last())
          .hasText(i == 0 ? "1,000" : "" + (1_000 - i));
      assertThat(page.locator("#rank tr[aria-current]")).containsText(i + 1 + "");
      assertThat(page.locator("#chart canvas")).isVisible();
    }
    assertAccessible();
    assertThat(complaints).isEmpty();
  }

  @Test
  @Order(4)
  void aMetricWithLabelsShowsHowItSpreads() {
    assertThat(
            cluster
                .tally()
                .run("metric", "create", "views", "--labels", "country,device")
                .exitCode())
        .isZero();
    RecordRequest.Builder views = RecordRequest.newBuilder();
    for (String view : List.of("lamp DE 3", "oak-desk DE 2", "lamp FR 4")) {
      String[] words = view.split(" ");
      views.addIncrements(
          Increment.newBuilder()
              .setKey(ByteString.copyFromUtf8(words[0]))
              .setMetric("views")
              .putLabels("country", words[1])
              .setDelta(Long.parseLong(words[2])));
    }
    assertThat(cluster.api().counters().record(views.build()).getApplied()).isEqualTo(3);

    page.navigate(url("/?metric=views"));
    Locator countries = page.locator("#labels table").first();
    assertThat(countries.locator("tr").first()).hasText("DE555.6 %");
    assertThat(page.locator("#labels table").last()).containsText("none");
    assertAccessible();
    countries.getByText("FR").click();
    assertThat(page.getByLabel("Only (a label's value)")).hasValue("country=FR");
    assertThat(row(1)).containsText("lamp");
    assertThat(row(1).locator(".count")).hasText("4");
    assertThat(page.locator("#ranking tbody tr")).hasCount(1);
    Locator totals = page.locator("#totals li");
    assertThat(totals.filter(new Locator.FilterOptions().setHasText("views")))
        .hasText("views4ever");
    assertThat(totals.filter(new Locator.FilterOptions().setHasText("clicks")))
        .hasText("clicks–no total with country=FR");

    row(1).locator("a").click();
    assertThat(page.locator("#labels table").first().locator("tr").first()).hasText("FR457.1 %");
    assertThat(complaints).isEmpty();
  }

  @Test
  @Order(4)
  void theFirstLookIsAtAMetricInWhichSomethingIsCounted() {
    assertThat(
            cluster.tally().run("namespace", "create", "logs", "--metrics", "get,post").exitCode())
        .isZero();
    Increment.Builder sent =
        Increment.newBuilder().setMetric("post").setKey(ByteString.copyFromUtf8("/cart"));
    cluster
        .api()
        .counters()
        .record(RecordRequest.newBuilder().setNamespace("logs").addIncrements(sent).build());

    page.navigate(url("/?namespace=logs&metric=post"));
    assertThat(row(1)).containsText("/cart");
    page.navigate(url("/?namespace=logs"));
    assertThat(row(1)).containsText("/cart");

    page.locator("#totals").getByText("get").click();
    assertThat(page.locator("#nothing")).containsText("Nothing is counted in get yet");
    assertThat(complaints).isEmpty();
  }

  @Test
  @Order(4)
  void aTimeInTheAddressIsWhatTheClockOfTheNamespaceShows() {
    assertThat(
            cluster
                .tally()
                .run("namespace", "create", "la", "--time-zone", "America/Los_Angeles")
                .exitCode())
        .isZero();

    for (String at : List.of("2026-11-20", "2026-11-20T00:00", "2026-11-20T08:00:00Z")) {
      page.navigate(url("/?namespace=la&window=day&at=" + at));
      assertThat(page.getByLabel("At (America/Los_Angeles; empty is now)"))
          .hasValue("2026-11-20T00:00");
      assertThat(page.locator("#truth"))
          .containsText("2026-11-20 00:00 to 2026-11-21 00:00 America/Los_Angeles");
    }
    page.navigate(url("/key?namespace=la&key=lamp"));
    assertThat(page.getByText("Days and months are those of America/Los_Angeles.")).isVisible();
    assertThat(complaints).isEmpty();
  }

  @Test
  @Order(5)
  void thePagesAreReadableInTheDarkAndOnAPhone() {
    for (ColorScheme scheme : List.of(ColorScheme.LIGHT, ColorScheme.DARK)) {
      page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(scheme));
      page.setViewportSize(360, 740);
      for (String path : List.of("/", "/key?key=lamp", "/cluster", "/alerts", "/docs")) {
        page.navigate(url(path));
        assertThat(page.locator("tbody tr, #routes details").first()).isVisible();
        assertAccessible();
        assertThat(page.evaluate("document.documentElement.scrollWidth"))
            .as("width of %s", path)
            .isEqualTo(360);
      }
    }
    assertThat(complaints).isEmpty();
  }

  @Test
  @Order(6)
  void rulesAndWebhooksAreSetAndRemovedByKeyboard() {
    page.navigate(url("/alerts"));
    assertThat(page.locator("#webhooks")).containsText("nobody is told yet");
    Locator rule = page.locator("#rule");
    rule.getByLabel("Name").focus();
    page.keyboard().type("busy");
    page.keyboard().press("Tab");
    page.keyboard().press("Tab");
    page.keyboard().type("50");
    page.keyboard().press("Enter");
    assertThat(page.locator("#rules tbody")).containsText("any key has 50 clicks in one hour");

    Locator webhook = page.locator("#webhook");
    webhook.getByLabel("Name").fill("pager");
    webhook.getByLabel("Address").fill(url("/nobody"));
    webhook.getByLabel("Address").press("Enter");
    assertThat(page.locator("#done")).containsText("checks its messages with whsec_");
    AtomicInteger number = new AtomicInteger();
    await()
        .atMost(Duration.ofSeconds(30))
        .until(
            () -> {
              record("busy " + number.incrementAndGet(), 50);
              return page.locator("#crossed").textContent().contains("busy ");
            });
    assertThat(page.locator("#webhooks tbody")).containsText("status 404");
    assertAccessible();

    page.getByLabel("Remove pager").press("Enter");
    assertThat(page.locator("#webhooks")).containsText("nobody is told yet");
    page.getByLabel("Remove busy").press("Enter");
    assertThat(page.locator("#rules")).containsText("no rule yet");
    assertThat(complaints).isEmpty();
  }

  @Test
  @Order(7)
  void aServerThatIsGoneIsSaidToBeAndItsReturnTakesThatBack() {
    page.navigate(url("/"));
    assertThat(row(1)).isVisible();
    assertThat(page.locator("#warning")).isEmpty();

    cluster.process().kill9();
    assertThat(page.locator("#warning")).containsText("The connection to the server is cut");
    assertThat(row(1)).isVisible();

    cluster.restart();
    assertThat(page.locator("#warning")).isEmpty();
    record("back again", 5_000);
    assertThat(row(1)).containsText("back again");
  }
}
