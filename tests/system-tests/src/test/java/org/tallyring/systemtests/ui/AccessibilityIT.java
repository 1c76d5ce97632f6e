package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ColorScheme;
import java.sql.SQLException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.testkit.Tier;

/** Runs axe-core on each page: wide in light colors, and on a phone in dark ones. */
@Tag(Tier.INTEGRATIONS)
final class AccessibilityIT {

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Site site = new Site();

  @BeforeAll
  static void load() throws SQLException {
    new Shop(site).close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/?namespace=ui-shop&where=device%3Dphone",
        "/key?namespace=ui-shop&key=item-1",
        "/users?namespace=ui-shop",
        "/alerts?namespace=ui-shop",
        "/cluster",
        "/docs"
      })
  void hasNoViolations(String target) {
    tab.open(site.url(target));
    assertThat(tab.find("tbody tr:visible, .route").first()).isVisible();
    tab.assertAccessible();

    tab.page().emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.DARK));
    tab.page().setViewportSize(360, 740);
    tab.assertAccessible();
    assertThat(tab.page().evaluate("document.documentElement.scrollWidth")).isEqualTo(360);
  }
}
