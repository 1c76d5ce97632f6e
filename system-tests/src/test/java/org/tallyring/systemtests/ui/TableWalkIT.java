package org.tallyring.systemtests.ui;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Locator;
import java.sql.SQLException;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Changes a page at random, and compares its tables after each change with a fresh load of its URL.
 * A fresh load creates every row, so only an update shows a bug in the reuse of rows.
 */
@Tag(Tier.INTEGRATIONS)
final class TableWalkIT {

  private static final int SIZE = Tier.isSoak() ? 25 : 1;
  private static final String LIVE = "ui-walk";

  @RegisterExtension static final Tab walked = new Tab();
  @RegisterExtension static final Tab fresh = new Tab();
  @RegisterExtension static final Site site = new Site();

  private final Random random = new Random(Seed.get());

  /** The counts of the namespace {@link #LIVE}. */
  private final Map<String, Integer> counts = new HashMap<>();

  @BeforeAll
  static void load() throws SQLException {
    new Shop(site).close();
  }

  @ParameterizedTest
  @CsvSource({"/, '', 14", "/key, &key=item-7, 3", "/users, '', 3"})
  void aChangedPageEqualsAFreshLoad(String page, String parameters, int changes) {
    walked.open(site.url(page + "?namespace=" + Shop.NAMESPACE + parameters));
    List<String> visited = new ArrayList<>(List.of(walked.page().url()));

    while (visited.size() <= changes * SIZE) {
      change(page);
      walked.awaitLoaded();
      String url = walked.page().url();
      if (!url.equals(visited.getLast())) {
        visited.add(url);
        fresh.open(url);
        assertThat(tables(walked))
            .as("after%n%s", String.join("\n", visited))
            .isEqualTo(tables(fresh));
      }
    }
  }

  /** Uses a control that stays within the page. It does nothing if the page lacks that control. */
  private void change(String page) {
    String links = " a[href^='" + page + "?']";
    switch (random.nextInt(8)) {
      case 0 -> follow("#tiles" + links);
      case 1 -> follow("#ranking" + links + ", #rank" + links);
      case 2, 3 -> follow("#breakdowns" + links);
      case 4 -> follow("#filters" + links);
      case 5 -> select();
      case 6 -> search();
      default -> enterDates();
    }
  }

  private void follow(String links) {
    List<Locator> all = walked.find(links).all();
    if (!all.isEmpty()) {
      pick(all).click();
    }
  }

  /** Omits the periods, which move with the clock, and the page size that takes seconds. */
  private void select() {
    List<Locator> options =
        walked
            .find("main select:visible:not([aria-label=Period]) option:not([value='1000'])")
            .all();
    if (!options.isEmpty()) {
      Locator option = pick(options);
      option.locator("..").selectOption(Objects.requireNonNull(option.getAttribute("value")));
    }
  }

  private void search() {
    for (Locator input : walked.find("#search").all()) {
      input.fill(pick(List.of("", "", "1", "2", "m-3")));
      input.press("Enter");
    }
  }

  /** Selects some of the days that have events. */
  private void enterDates() {
    LocalDate first = LocalDate.of(2024, 2, 1).plusDays(random.nextInt(50));
    walked.field("From").fill(first.toString());
    walked.field("To").fill(first.plusDays(random.nextInt(21)).toString());
  }

  @Test
  void aLiveRankingEqualsAFreshLoad() {
    site.define(
        "{\"name\": \"%s\", \"metrics\": [{\"name\": \"clicks\", \"labels\": [\"initial\"]}]}"
            .formatted(LIVE));
    rank("abcdefghij");
    walked.stopRefreshClock();
    walked.open(site.url("/?window=all&namespace=" + LIVE));
    assertLiveRanking("abcdefghij");

    // Preact 10.28.0 rendered this update without the new key.
    rank("fz");
    assertLiveRanking("fz");

    for (int round = 0; round < 3 * SIZE; round++) {
      StringBuilder keys = new StringBuilder();
      random.ints('a', 'q').distinct().limit(1 + random.nextInt(10)).forEach(keys::appendCodePoint);
      rank(keys.toString());
      assertLiveRanking(keys.toString());
    }
  }

  /** Changes the counts so that only these keys, of one letter each, are ranked, in this order. */
  private void rank(String keys) {
    List<Map<String, Object>> events = new ArrayList<>();
    for (char letter = 'a'; letter <= 'z'; letter++) {
      String key = String.valueOf(letter);
      int count = keys.contains(key) ? 100 - keys.indexOf(key) : 0;
      int delta = count - counts.getOrDefault(key, 0);
      counts.put(key, count);
      if (delta != 0) {
        events.add(
            Map.of(
                "metric", "clicks", "key", key, "delta", delta, "labels", Map.of("initial", key)));
      }
    }
    if (!events.isEmpty()) {
      site.record(LIVE, events);
    }
    site.api().awaitFreshRankings(LIVE, "clicks");
  }

  /** Either tab may first get a cached result, so both load until they agree. */
  private static void assertLiveRanking(String keys) {
    await()
        .pollInSameThread()
        .untilAsserted(() -> {
          walked.advanceRefreshClock(30_000);
          fresh.open(walked.page().url());
          assertThat(String.join("", fresh.find("#ranking-rows bdi").allTextContents()))
              .isEqualTo(keys);
          assertThat(tables(walked)).isEqualTo(tables(fresh));
        });
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** The rows of all tables and the tiles, each after the id of its panel. */
  private static Object tables(Tab tab) {
    return Objects.requireNonNull(
        tab.find("main tr, #tiles li")
            .evaluateAll(
                """
                rows => rows.map(row => [row.closest('section[id]').id,
                  ...[...row.children].map(cell => cell.textContent)].join('|')).join('\\n')
                """));
  }
}
