package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.deque.html.axecore.args.AxeRunOptions;
import com.deque.html.axecore.playwright.AxeBuilder;
import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.PlaywrightException;
import com.microsoft.playwright.options.AriaRole;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.tallyring.systemtests.driver.Chromium;
import org.tallyring.systemtests.driver.Firefox;

/**
 * A fresh browser tab for each test. The test fails if a script throws, the content security policy
 * is violated, or a request goes to another host. Not thread-safe.
 */
final class Tab implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback {

  /** On a busy machine, a panel may pause for up to two minutes between refreshes. */
  private static final Duration TIMEOUT = Duration.ofSeconds(150);

  private final List<String> problems = new CopyOnWriteArrayList<>();
  private @Nullable Page page;

  @Override
  public void beforeAll(ExtensionContext context) {
    // Without a browser, skips the class before it starts a cluster.
    Chromium.shared();
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    problems.clear();
    openPage(Chromium.shared()::newContext);
  }

  /** Continues the test in Firefox, or skips it if that is not installed. */
  void switchToFirefox() {
    Firefox firefox = Firefox.shared();
    page().context().close();
    openPage(firefox::newContext);
  }

  private void openPage(Function<Browser.NewContextOptions, BrowserContext> browser) {
    // A zone that no namespace uses, to expose any use of the browser's time zone.
    Browser.NewContextOptions options =
        new Browser.NewContextOptions()
            .setIgnoreHTTPSErrors(true)
            .setTimezoneId("Pacific/Honolulu");
    page = browser.apply(options).newPage();
    page.onPageError(problems::add);
    page.onConsoleMessage(message -> {
      if (message.type().equals("error") && !message.text().startsWith("Failed to load")) {
        problems.add(message.text());
      }
    });
    page.onRequest(request -> {
      if (!request.url().matches("https?://127\\.0\\.0\\.1:.*")) {
        problems.add("external request: " + request.url());
      }
    });
  }

  @Override
  public void afterEach(ExtensionContext context) {
    // A handler that matched a last request would call the page while it closes.
    page().unrouteAll();
    page().context().close();
    assertThat(problems).isEmpty();
  }

  Page page() {
    return Objects.requireNonNull(page);
  }

  /** Opens a URL and waits until its panels have loaded. */
  void open(String url) {
    page().navigate(url);
    awaitLoaded();
  }

  /** Stops the clock that paces the panels of pages opened later. Timers and polling continue. */
  void stopRefreshClock() {
    page().addInitScript("window.elapsed = 0; performance.now = () => elapsed;");
  }

  void advanceRefreshClock(int millis) {
    page().evaluate("(millis) => elapsed += millis", millis);
  }

  void awaitLoaded() {
    assertThat(find("main")).not().hasAttribute("aria-busy", "true");
  }

  Locator find(String selector) {
    return page().locator(selector);
  }

  Locator field(String label) {
    return page().getByLabel(label, new Page.GetByLabelOptions().setExact(true));
  }

  Locator button(String name) {
    return page().getByRole(AriaRole.BUTTON, new Page.GetByRoleOptions().setName(name));
  }

  /**
   * Waits until a list or table shows these rows.
   *
   * @param cells selects the parts of a row, whose texts are joined by {@code |}
   */
  void assertRows(String rows, String cells, List<String> expected) {
    String script =
        """
        (rows, cells) => rows.map(row =>
          [...row.querySelectorAll(cells)].map(cell => cell.textContent).join('|'))
        """;
    await()
        .pollInSameThread()
        .atMost(TIMEOUT)
        // A navigation interrupts the script.
        .ignoreExceptionsInstanceOf(PlaywrightException.class)
        .untilAsserted(() -> assertThat(find(rows).evaluateAll(script, cells)).isEqualTo(expected));
  }

  void assertAccessible() {
    // Otherwise axe also describes and transfers every element that passes a rule.
    AxeRunOptions options = new AxeRunOptions();
    options.setResultTypes(List.of("violations"));
    // Without the legacy mode, each analysis opens another tab.
    AxeBuilder axe = new AxeBuilder(page()).options(options).setLegacyMode(true);
    assertThat(axe.analyze().getViolations()).isEmpty();
  }
}
