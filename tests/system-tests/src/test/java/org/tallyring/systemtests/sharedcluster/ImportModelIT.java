package org.tallyring.systemtests.sharedcluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;
import org.tallyring.connection.HostPort;
import org.tallyring.connection.Login;
import org.tallyring.connection.Timeouts;
import org.tallyring.files.InputFile;
import org.tallyring.files.NewMetrics;
import org.tallyring.files.Progress;
import org.tallyring.files.Rejections;
import org.tallyring.files.Replay;
import org.tallyring.files.ReplayPlan;
import org.tallyring.files.ReplayTarget;
import org.tallyring.files.ReplayUndo;
import org.tallyring.mapping.MappingOptions;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Imports the sales of several shops in random situations. The model is the set of sales that have
 * counted. After each command, either all of its sales have counted once, or it has failed, has
 * changed nothing, and had a sale that was counted before.
 */
@Tag(Tier.INTEGRATIONS)
final class ImportModelIT {

  private static final int ROUNDS = Tier.isSoak() ? 60 : 1;
  private static final int HOURS = 48;
  private static final Instant START = Instant.parse("2026-03-01T00:00:00Z");
  private static final List<String> KEYS = IntStream.range(0, 12).mapToObj(i -> "k" + i).toList();

  /** Ends the names of the files whose times are not imported. */
  private static final String UNTIMED = ".untimed";

  @RegisterExtension static final Processes processes = new Processes();

  @TempDir Path directory;

  private final Standalone cluster = Standalone.shared(processes);
  private final Tenant tenant = new Tenant(cluster).create("'metrics':['clicks']");
  private final TallyringClient client = tenant.client();

  private record Sale(
      String shop, int id, int hour, Instant time, String key, int units, String status) {}

  private record Command(String arguments, List<Sale> sales) {}

  private interface Situation {
    void happen() throws IOException;
  }

  private final Random random = new Random();
  private final Set<Sale> counted = new HashSet<>();
  private final List<String> history = new ArrayList<>();

  /** The commands that have counted, and whose files stay unchanged. */
  private final Map<String, Command> imported = new LinkedHashMap<>();

  private final List<List<Sale>> shops = new ArrayList<>();
  private List<Sale> feed = List.of();
  private List<Sale> orders = List.of();
  private int feedStart;
  private int feedEnd;
  private int files;

  static IntStream rounds() {
    return IntStream.range(0, ROUNDS);
  }

  @AfterEach
  void closeClient() {
    client.close();
  }

  @ParameterizedTest
  @MethodSource("rounds")
  void everySaleCountsOnceOrNothingChanges(int round) throws IOException {
    random.setSeed(Seed.get() * 1_000 + round);
    feed = sales("feed");
    orders = sales("orders");
    shops.addAll(List.of(sales("north"), sales("south")));
    List<Situation> situations = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      situations.addAll(
          List.of(
              this::download,
              this::download,
              this::rerun,
              this::grow,
              this::grow,
              this::rotate,
              this::filter,
              this::equalShops,
              this::withoutTimes,
              this::withinHistory,
              this::interrupt,
              this::undo,
              this::interruptUndo,
              this::race));
    }
    Collections.shuffle(situations, random);

    for (Situation situation : situations) {
      situation.happen();
    }
  }

  private void download() throws IOException {
    List<Sale> sales = hours(random.nextInt(4) == 0 ? feed : pick(shops));
    run(new Command(write(sales, random.nextInt(4)), sales), /* isKept= */ true);
  }

  private void rerun() {
    if (!imported.isEmpty()) {
      assertThat(run(pick(List.copyOf(imported.values())), /* isKept= */ true)).isTrue();
    }
  }

  private void grow() throws IOException {
    feedEnd = Math.min(feed.size(), feedEnd + 1 + random.nextInt(40));
    List<Sale> sales = feed.subList(feedStart, feedEnd);
    Path file = Files.writeString(directory.resolve("feed.csv"), csv(sales));
    run(new Command(file.toString(), sales), /* isKept= */ false);
  }

  private void rotate() throws IOException {
    int middle = Math.min(feed.size(), feedEnd + random.nextInt(10));
    feedEnd = Math.min(feed.size(), middle + 1 + random.nextInt(20));
    Path rotated =
        Files.write(directory.resolve("feed.csv.1.gz"), gzip(csv(feed.subList(feedStart, middle))));
    Path current =
        Files.writeString(directory.resolve("feed.csv"), csv(feed.subList(middle, feedEnd)));
    run(
        new Command(rotated + " " + current, feed.subList(feedStart, feedEnd)),
        /* isKept= */ false);
    feedStart = middle;
  }

  private void filter() throws IOException {
    Path file = Files.writeString(directory.resolve("orders.csv"), csv(orders));
    String status = pick(List.of("paid", "shipped", "paid", "shipped", ""));
    run(
        new Command(
            file + (status.isEmpty() ? "" : " --where s=" + status),
            select(orders, sale -> sale.status.startsWith(status))),
        /* isKept= */ true);
  }

  /** The second shop is ambiguous, until it has the source that the error advises. */
  private void equalShops() throws IOException {
    List<Sale> first = hours(sales("shop-" + files));
    String name = "twin-" + files;
    List<Sale> second = inShop(first, name);
    assertThat(run(new Command(write(first, 0), first), /* isKept= */ false)).isTrue();
    String file = write(second, random.nextInt(4));
    assertFails(file, "--source");
    assertThat(run(new Command(file + " --source " + name, second), /* isKept= */ false)).isTrue();
  }

  /** A file without times is followed by a copy, an overlapping download, or another day's. */
  private void withoutTimes() throws IOException {
    List<Sale> sales = sales("shop-" + files);
    List<Sale> first = sales.subList(0, sales.size() / 2);
    assertThat(run(new Command(untimed(first, 0), first), /* isKept= */ true)).isTrue();
    assertFails(untimed(first, 1 + random.nextInt(3)), "has the rows of");
    assertFails(untimed(sales.subList(1 + random.nextInt(10), sales.size()), 2), "overlaps");
    List<Sale> nextDay = inShop(sales, "day-" + files);
    String file = untimed(nextDay, 0);
    assertFails(file, "--at");
    String date = " --at " + START.minus(Duration.ofDays(files));
    assertThat(run(new Command(file + date, nextDay), /* isKept= */ true)).isTrue();
  }

  /** The periods of a long import are longer than an excerpt, or than a file of late sales. */
  private void withinHistory() throws IOException {
    List<Sale> sales = sales("shop-" + files, 10 * HOURS);
    List<Sale> early = select(sales, sale -> sale.id % 2 == 0);
    String file = write(early, random.nextInt(4));
    assertThat(run(new Command(file, early), /* isKept= */ true)).isTrue();
    int from = random.nextInt(early.size() - 2);
    assertFails(write(early.subList(from, from + 2), random.nextInt(4)), file);
    List<Sale> late = List.of(sales.get(2 * from + 1));
    assertThat(run(new Command(write(late, 0), late), /* isKept= */ true)).isTrue();
  }

  private void interrupt() throws IOException {
    List<Sale> sales = sales("shop-" + files);
    Path file = directory.resolve(files++ + ".csv.gz");
    // The reader inspects this much before it counts, and would notice the damage.
    byte[] bytes = gzip(csv(sales).replace("\n", "," + "x".repeat(2_000) + "\n"));
    Files.write(file, Arrays.copyOf(bytes, bytes.length * 3 / 4));
    Tally.Outcome outcome = replay(file.toString());
    assertThat(outcome.exitCode()).as(outcome.stderr()).isEqualTo(1);
    assertThat(counts()).isNotEqualTo(expected());
    Files.write(file, bytes);
    assertThat(run(new Command(file.toString(), sales), /* isKept= */ true)).isTrue();
  }

  private void undo() {
    if (!imported.isEmpty()) {
      undo(pick(List.copyOf(imported.values())));
    }
  }

  private void undo(Command command) {
    history.add(command.arguments + " --undo");
    replay(command.arguments + " --undo").assertSuccess();
    imported.remove(command.arguments);
    command.sales.forEach(counted::remove);
    assertCounts();
  }

  /** An undo that sends only its first rows leaves what one that was killed does. */
  private void interruptUndo() throws IOException {
    List<Sale> sales = sales("shop-" + files);
    Command command = new Command(write(sales, 0), sales);
    assertThat(run(command, /* isKept= */ true)).isTrue();
    List<Sale> undone = sales.subList(0, 1 + random.nextInt(sales.size() - 1));
    String start = write(undone, 0);
    Map<String, List<String>> mapping =
        Map.of("key", List.of("k"), "time", List.of("t"), "delta", List.of("n"));
    ReplayPlan plan =
        ReplayPlan.of(
            MappingOptions.parse(mapping, name -> name), null, null, null, NewMetrics.DEFAULT);
    ReplayTarget target =
        new ReplayTarget(
            HostPort.parse("server", cluster.address()),
            Timeouts.DEFAULT,
            Login.NONE,
            tenant.name(),
            /* source= */ null,
            /* create= */ false,
            Duration.ofMinutes(1),
            note -> {});
    try (ReplayUndo undo = new ReplayUndo(target, plan)) {
      undo.check(each -> checked(each, command.arguments));
      assertThatThrownBy(() -> undo.takeBack(each -> checked(each, start)))
          .hasMessageContaining("remain counted");
    }
    undone.forEach(counted::remove);

    assertFails(command.arguments, "the undo of");
    undo(command);
  }

  private static Replay checked(ReplayPlan plan, String file) {
    Replay replay =
        new Replay(plan, new Rejections(line -> {}), Progress.SILENT, START, note -> {});
    replay.checkForUndo(List.of(InputFile.of(file, InputStream.nullInputStream())));
    return replay;
  }

  /** Imports a file twice at once, with or without {@code --start} in one of the commands. */
  private void race() throws IOException {
    List<Sale> sales = sales("shop-" + files);
    Command whole = new Command(write(sales, 0), sales);
    int hour = random.nextInt(3) == 0 ? 0 : random.nextInt(HOURS);
    Command other =
        hour == 0
            ? whole
            : new Command(
                whole.arguments + " --start " + START.plus(Duration.ofHours(hour)),
                select(sales, sale -> sale.hour >= hour));
    history.add(whole.arguments + " & " + other.arguments);
    var concurrent = CompletableFuture.supplyAsync(() -> replay(other.arguments));
    boolean hasWhole = replay(whole.arguments).exitCode() == 0;
    boolean hasOther = concurrent.join().exitCode() == 0;

    assertThat(hour == 0 ? hasWhole && hasOther : hasWhole != hasOther).as("%s", history).isTrue();
    counted.addAll(hasWhole ? whole.sales : other.sales);
    assertCounts();
  }

  /** Returns whether the command has succeeded. */
  private boolean run(Command command, boolean isKept) {
    Tally.Outcome outcome = replay(command.arguments);
    history.add(command.arguments + ": " + outcome.lastLine() + outcome.stderr());
    if (outcome.exitCode() == 0) {
      if (counted.addAll(command.sales) && isKept) {
        imported.put(command.arguments, command);
      }
    } else {
      assertThat(outcome.stderr()).as("%s", history).contains("Nothing was counted");
      assertThat(command.sales).as("%s", history).anyMatch(counted::contains);
    }
    assertCounts();
    return outcome.exitCode() == 0;
  }

  private Tally.Outcome replay(String arguments) {
    String time = arguments.contains(UNTIMED) ? "" : "--time t ";
    return tenant.attempt("replay --key k --delta n " + time + arguments);
  }

  private void assertFails(String arguments, String message) {
    Tally.Outcome outcome = replay(arguments);
    assertThat(outcome.exitCode()).as("%s", history).isEqualTo(1);
    assertThat(outcome.stderr()).contains(message, "Nothing was counted");
    assertCounts();
  }

  private void assertCounts() {
    assertThat(counts()).as("%s", history).isEqualTo(expected());
  }

  private Map<String, Long> counts() {
    return client.count("clicks", KEYS, WindowSelection.allTime()).byKey();
  }

  private Map<String, Long> expected() {
    Map<String, Long> sums = new HashMap<>();
    KEYS.forEach(key -> sums.put(key, 0L));
    counted.forEach(sale -> sums.merge(sale.key, (long) sale.units, Long::sum));
    return sums;
  }

  /** The sales of a shop, in the order of their times. */
  private List<Sale> sales(String shop) {
    return sales(shop, HOURS);
  }

  private List<Sale> sales(String shop, int hours) {
    List<Sale> sales = new ArrayList<>();
    for (int hour = 0; hour < hours; hour++) {
      for (int second : random.ints(1 + random.nextInt(6), 0, 3_600).sorted().toArray()) {
        sales.add(
            new Sale(
                shop,
                sales.size(),
                hour,
                START.plusSeconds(3_600L * hour + second),
                pick(KEYS),
                1 + random.nextInt(1_000),
                pick(List.of("paid", "shipped"))));
      }
    }
    return sales;
  }

  /** Other sales that have equal rows. */
  private static List<Sale> inShop(List<Sale> sales, String shop) {
    return sales.stream()
        .map(sale ->
            new Sale(shop, sale.id, sale.hour, sale.time, sale.key, sale.units, sale.status))
        .toList();
  }

  private List<Sale> hours(List<Sale> sales) {
    int first = random.nextInt(HOURS);
    int last = first + random.nextInt(24);
    return select(sales, sale -> sale.hour >= first && sale.hour <= last);
  }

  private static List<Sale> select(List<Sale> sales, Predicate<Sale> condition) {
    return sales.stream().filter(condition).toList();
  }

  private <T> T pick(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  /** Writes a new file in one of four layouts, and returns its path. */
  private String write(List<Sale> sales, int layout) throws IOException {
    String text =
        switch (layout) {
          case 0 -> csv(sales);
          case 1 -> csv(sales.reversed()).replace(",", ";").replace("\n", "\r\n");
          case 2 ->
              IntStream.range(0, sales.size())
                  .mapToObj(i -> i + "," + line(sales.get(i)))
                  .collect(joining("", ",k,t,n,s\n", ""));
          default ->
              sales.stream()
                  .map(sale ->
                      "{\"n\":%s,\"t\":%s,\"k\":\"%s\"}\n"
                          .formatted(sale.units, sale.time.toEpochMilli(), sale.key))
                  .collect(joining());
        };
    return Files.writeString(directory.resolve(files++ + ".txt"), text).toString();
  }

  private String untimed(List<Sale> sales, int layout) throws IOException {
    String file = write(sales, layout);
    return Files.move(Path.of(file), Path.of(file + UNTIMED)).toString();
  }

  private static String csv(List<Sale> sales) {
    return sales.stream().map(ImportModelIT::line).collect(joining("", "k,t,n,s\n", ""));
  }

  private static String line(Sale sale) {
    return sale.key + "," + sale.time + "," + sale.units + "," + sale.status + "\n";
  }

  private static byte[] gzip(String text) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(bytes)) {
      out.write(text.getBytes(UTF_8));
    }
    return bytes.toByteArray();
  }
}
