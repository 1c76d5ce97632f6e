package org.tallyring.systemtests.driver;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.tallyring.testkit.Prerequisites;

/**
 * The locally installed Chromium, in headless mode. All tests of a JVM share it, each in its own
 * context. It ends with the JVM: Playwright's driver closes the browser when its input ends. Not
 * thread-safe.
 */
public final class Chromium {

  /** Allows for slow rendering on two busy cores. */
  private static final double TIMEOUT_MILLIS = 30_000;

  private static @Nullable Chromium shared;

  private final Browser browser;

  private Chromium(Path program) {
    PlaywrightAssertions.setDefaultAssertionTimeout(TIMEOUT_MILLIS);
    Playwright playwright =
        Playwright.create(
            new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")));
    browser =
        playwright
            .chromium()
            .launch(
                new BrowserType.LaunchOptions()
                    .setExecutablePath(program)
                    // The sandbox does not work for root, and tests run as root in containers.
                    // Without a GPU, Chromium would emulate one, which is slower than compositing
                    // on the CPU.
                    .setArgs(
                        List.of("--no-sandbox", "--disable-gpu", "--disable-software-rasterizer")));
  }

  /** Returns the browser, and starts it if necessary. Skips the test if none is on the PATH. */
  public static synchronized Chromium shared() {
    if (shared == null) {
      Optional<Path> program =
          Prerequisites.find("chromium").or(() -> Prerequisites.find("google-chrome"));
      Prerequisites.require(program.isPresent(), "chromium is not on the PATH");
      shared = new Chromium(program.orElseThrow());
    }
    return shared;
  }

  /** Creates a context without cookies or storage. */
  public BrowserContext newContext() {
    return browser.newContext();
  }

  public BrowserContext newContext(Browser.NewContextOptions options) {
    return browser.newContext(options);
  }
}
