package org.tallyring.cli.ingest;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.NameChecks;
import org.tallyring.console.failure.CliException;
import org.tallyring.files.ColumnRef;
import org.tallyring.files.Columns;
import picocli.CommandLine.Option;

/** The options that map input columns to the fields of an increment. */
final class ReplayColumns {

  @Option(
      names = "--key",
      paramLabel = "COL",
      description =
          "The column of the key. Optional for an access log, where the default is the"
              + " request target, prefixed with the host if the log has one.")
  private @Nullable String key;

  @Option(
      names = "--time",
      paramLabel = "COL",
      description =
          "The column of the event time. Give it twice for separate date and time"
              + " columns. Default: the time of recording.")
  private List<String> times = new ArrayList<>();

  @Option(
      names = "--metric-column",
      paramLabel = "COL",
      description = {
        "The column of each row's metric.",
        "Names are lowercased; spaces and punctuation become _, and other characters"
            + " their code points: 'Add to cart' is add_to_cart, \uD83D\uDC4D is u1f44d. If"
            + " different names collide, only the first is recorded."
      })
  private @Nullable String metricColumn;

  @Option(
      names = "--delta",
      paramLabel = "COL",
      description = "The column of the amount to add. Default: 1 per row.")
  private @Nullable String delta;

  @Option(
      names = "--user",
      paramLabel = "COL",
      description = "The column of the user id. Required for a distinct metric.")
  private @Nullable String user;

  @Option(
      names = "--event-id",
      paramLabel = "COL",
      description =
          "The column of the idempotency key: a UUID, 0x and hexadecimal digits, or a"
              + " string of at most 128 bytes. Duplicates within the namespace's deduplication"
              + " window count once.")
  private @Nullable String eventId;

  @Option(
      names = "--label",
      paramLabel = "NAME[=COL]",
      mapFallbackValue = Option.NULL_VALUE,
      description =
          "A label and its column: country, or country=region if the column has another"
              + " name. Repeatable, up to 4 labels. The metric must have the label; --create"
              + " adds it to new metrics.")
  private Map<String, @Nullable String> labels = new TreeMap<>();

  /**
   * Returns the column mapping.
   *
   * @throws CliException if the options are invalid
   */
  Columns columns() {
    if (times.size() > 2) {
      throw CliException.usage(
          "--time is given "
              + times.size()
              + " times; give it once, or twice for separate date and time columns");
    }
    return new Columns(
        column("--key", key),
        column("--time", times.isEmpty() ? null : times.get(0)),
        column("--time", times.size() < 2 ? null : times.get(1)),
        column("--metric-column", metricColumn),
        column("--delta", delta),
        column("--event-id", eventId),
        column("--user", user),
        labelColumns());
  }

  private Map<String, ColumnRef> labelColumns() {
    Map<String, ColumnRef> columns = new TreeMap<>();
    labels.forEach(
        (name, column) ->
            columns.put(
                NameChecks.checked("--label", name),
                Objects.requireNonNull(column("--label " + name, column == null ? name : column))));
    return columns;
  }

  private static @Nullable ColumnRef column(String option, @Nullable String text) {
    if (text == null) {
      return null;
    }
    if (text.isEmpty()) {
      throw CliException.usage(option, "empty", "a column's name, or its number from 1");
    }
    return new ColumnRef(option, text);
  }

  boolean hasTime() {
    return !times.isEmpty();
  }

  boolean hasMetric() {
    return metricColumn != null;
  }

  /** Returns the name of the first column option that is set, or null. */
  @Nullable String firstGiven() {
    Columns given = columns();
    return Stream.concat(
            Stream.of(
                given.key(),
                given.time(),
                given.metric(),
                given.delta(),
                given.eventId(),
                given.user()),
            given.labels().values().stream())
        .filter(Objects::nonNull)
        .map(column -> Objects.requireNonNull(column).option())
        .findFirst()
        .orElse(null);
  }
}
