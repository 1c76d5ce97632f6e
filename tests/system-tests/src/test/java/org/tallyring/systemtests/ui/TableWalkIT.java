package org.tallyring.systemtests.ui;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Locator;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.ShiftedClock;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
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
  @RegisterExtension static final Processes processes = new Processes();

  private static @Nullable String march;

  private final Random random = new Random(Seed.get());

  /** The counts of the namespace {@link #LIVE}. */
  private final Map<String, Integer> counts = new HashMap<>();

  @BeforeAll
  static void load() throws SQLException {
    new Shop(site).close();
  }

  /** Outside a soak, only {@link #aChangedPageEqualsAFreshLoad} uses Firefox too. */
  static List<String> browsers() {
    return Tier.isSoak() ? List.of("chromium", "firefox") : List.of("chromium");
  }

  @ParameterizedTest
  @CsvSource({
    "chromium, /, '', 14",
    "chromium, /key, &key=item-7, 3",
    "chromium, /users, '', 3",
    "firefox, /, '', 3",
    "firefox, /key, &key=item-7, 1",
    "firefox, /users, '', 1"
  })
  void aChangedPageEqualsAFreshLoad(String browser, String page, String parameters, int changes) {
    use(browser);
    walked.open(site.url(page + "?namespace=" + Shop.NAMESPACE + parameters));
    walk(changes, () -> change(page, /* keepsPeriod= */ false));
  }

  /** The fresh loads are always in Chromium, so the walk also compares the two browsers. */
  private static void use(String browser) {
    if (browser.equals("firefox")) {
      walked.switchToFirefox();
    }
  }

  /** March has two days more than February 2024. Each day has 10 times its number in sales. */
  @ParameterizedTest
  @MethodSource("browsers")
  void aMonthInProgressEqualsAFreshLoad(String browser) throws IOException {
    use(browser);
    walked.open(marchOrigin() + "/?namespace=march&window=month");

    walked.assertRows("#tiles li", "strong, .earlier", List.of("1,900|1,900"));
    assertThat(walked.find("#points td:nth-of-type(2)").allTextContents())
        .isEqualTo(
            IntStream.rangeClosed(1, 31)
                .mapToObj(day -> day > 29 ? "\u2013" : String.valueOf(10 * day))
                .toList());
    walk(3, () -> change("/", /* keepsPeriod= */ true));
  }

  @Test
  void justAfterMidnightItIsTooEarlyToCompare() throws IOException {
    walked.open(marchOrigin() + "/?namespace=march&window=day");
    assertThat(walked.find("#tiles small").textContent()).startsWith("too early to compare");

    // The hours of the year before have expired.
    walked.open(marchOrigin() + "/?namespace=march&window=hour&compare=year");
    assertThat(walked.find("#tiles small").textContent())
        .isEqualTo("the earlier period is not retained");
  }

  /** Starts a server whose clock is just after midnight on 20 March 2024, unless it is running. */
  private static String marchOrigin() throws IOException {
    if (march == null) {
      ShiftedClock.compile(processes);
      long shift = Instant.now().until(Instant.parse("2024-03-20T00:05:00Z"), ChronoUnit.SECONDS);
      Path file = processes.directory().resolve("shift");
      Files.write(
          file, ByteBuffer.allocate(8).order(ByteOrder.nativeOrder()).putLong(shift).array());
      int port = Ports.base(0, 1, 2, 3, 20);
      ShiftedClock.start(processes, file, "march", port);
      try (ClusterApi api = new ClusterApi("127.0.0.1:" + port)) {
        recordUntilMarch20(api);
      }
      march = "http://127.0.0.1:" + port;
    }
    return march;
  }

  private static void recordUntilMarch20(ClusterApi api) {
    api.post(
        "/v1/namespaces",
        "{\"name\": \"march\", \"metrics\": [{\"name\": \"sales\", \"labels\": [\"shop\"]}]}");
    StringBuilder events = new StringBuilder();
    for (LocalDate day : LocalDate.of(2024, 2, 1).datesUntil(LocalDate.of(2024, 3, 20)).toList()) {
      for (int sale = 0; sale < 10; sale++) {
        int key = (day.getDayOfYear() + sale * sale) % 23;
        events.append(
            """
            {"metric": "sales", "key": "item-%s", "delta": %s, "time": "%sT12:00:00Z", "labels": {"shop": "s%s"}}
            """
                .formatted(key, day.getDayOfMonth(), day, sale % 3));
      }
    }
    await().until(() -> api.post("/v1/namespaces/march/events", events.toString()).status() != 404);
    await()
        .until(
            () ->
                api.get("/top-k?namespace=march&metric=sales&window=all")
                    .body()
                    .path("total_count")
                    .asInt(),
            total -> total == 4_350 + 1_900);
  }

  @ParameterizedTest
  @MethodSource("browsers")
  void changedRulesAndWebhooksEqualAFreshLoad(String browser) {
    use(browser);
    String namespace = "ui-walk-" + browser;
    site.define("{\"name\": \"%s\", \"metrics\": [\"clicks\"]}".formatted(namespace));
    walked.open(site.url("/alerts?namespace=" + namespace));
    Set<String> existing = new HashSet<>();
    for (int step = 0; step < 6 * SIZE; step++) {
      String kind = pick(List.of("rule", "rule", "webhook"));
      String name = kind + "-" + random.nextInt(2);
      boolean exists = !existing.add(name);
      if (exists && random.nextBoolean()) {
        existing.remove(name);
        walked.field("Remove " + name).click();
        walked.button("Remove permanently").click();
      } else {
        if (exists) {
          walked.field("Edit " + name).click();
        } else {
          walked.find("#" + kind + " [name=name]").fill(name);
        }
        Locator input = walked.find("#" + kind + " :is([name=threshold], [name=url])");
        input.fill((kind.equals("rule") ? "" : site.url("/")) + (1 + step));
        input.press("Enter");
      }
      walked.field("Dismiss").click();
      site.awaitLatestDefinition(namespace);
      fresh.open(walked.page().url());
      await()
          .pollInSameThread()
          .untilAsserted(() -> {
            assertThat(fresh.find("tbody th").allTextContents())
                .containsExactlyInAnyOrderElementsOf(existing);
            assertThat(tables(walked)).isEqualTo(tables(fresh));
          });
    }
  }

  private static void walk(int changes, Runnable change) {
    List<String> visited = new ArrayList<>(List.of(walked.page().url()));

    while (visited.size() <= changes * SIZE) {
      change.run();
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
  private void change(String page, boolean keepsPeriod) {
    String links = " a[href^='" + page + "?']";
    switch (random.nextInt(keepsPeriod ? 7 : 8)) {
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

  /**
   * The rows of all tables and the tiles, each after the id of its panel. One script finds and
   * reads them, because a refresh between the two steps of a locator would detach some.
   */
  private static Object tables(Tab tab) {
    return Objects.requireNonNull(
        tab.page()
            .evaluate(
                """
                [...document.querySelectorAll('main tr, #tiles li')].map(row => [row.closest('section[id]').id,
                  ...[...row.children].map(cell => cell.textContent)].join('|')).join('\\n')
                """));
  }
}
