package org.tallyring.systemtests.driver;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Playwright;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.tallyring.testkit.Prerequisites;

/** The locally installed Firefox, in headless mode. It is shared and ends like {@link Chromium}. */
public final class Firefox {

  private static @Nullable Firefox shared;

  private final Browser browser;

  private Firefox(Path program) {
    browser =
        Playwright.create(
                new Playwright.CreateOptions()
                    .setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")))
            .firefox()
            // This channel uses WebDriver BiDi. The default one needs Playwright's patched Firefox.
            .launch(
                new BrowserType.LaunchOptions()
                    .setChannel("moz-firefox")
                    .setExecutablePath(program));
  }

  /** Returns the browser, and starts it if necessary. Skips the test if none is on the PATH. */
  public static synchronized Firefox shared() {
    if (shared == null) {
      Optional<Path> program = Prerequisites.find("firefox-esr");
      Prerequisites.require(program.isPresent(), "firefox-esr is not on the PATH");
      shared = new Firefox(program.orElseThrow());
    }
    return shared;
  }

  /** Creates a context without cookies or storage. */
  public BrowserContext newContext(Browser.NewContextOptions options) {
    return browser.newContext(options);
  }
}
