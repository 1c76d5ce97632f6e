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

/** Which columns of the files of a replay matter. */
final class ReplayColumns {

  @Option(
      names = "--key",
      paramLabel = "COL",
      description =
          "What is counted. In an access log it may be left out: then it is the target,"
              + " behind the name of the site if the log has one.")
  private @Nullable String key;

  @Option(
      names = "--time",
      paramLabel = "COL",
      description =
          "When it happened. Give it twice if date and time of day have a column each. Without it:"
              + " when it is recorded.")
  private List<String> times = new ArrayList<>();

  @Option(
      names = "--metric-column",
      paramLabel = "COL",
      description = {
        "Which metric to add to, a row at a time.",
        "Names become lower case, with _ for spaces and punctuation, and code points for other"
            + " letters and signs: 'Add to cart' is add_to_cart, \uD83D\uDC4D is u1f44d. Of"
            + " different names that become the same one, only the first is recorded."
      })
  private @Nullable String metricColumn;

  @Option(names = "--delta", paramLabel = "COL", description = "How much to add. Without it: 1.")
  private @Nullable String delta;

  @Option(
      names = "--user",
      paramLabel = "COL",
      description = "Who did it; a metric that counts distinct users needs it.")
  private @Nullable String user;

  @Option(
      names = "--event-id",
      paramLabel = "COL",
      description = {
        "Which event a row is: within the namespace's horizon it counts once, whoever records it.",
        "A UUID, 0x and hexadecimal digits, or a text of at most 128 bytes."
      })
  private @Nullable String eventId;

  @Option(
      names = "--label",
      paramLabel = "NAME[=COL]",
      mapFallbackValue = Option.NULL_VALUE,
      description = {
        "What counts can be broken down by, for example country, or country=region if",
        "the column has another name. May be repeated.",
        "The metric must have been created with these labels; --create does that."
      })
  private Map<String, @Nullable String> labels = new TreeMap<>();

  /**
   * The columns that are given.
   *
   * @throws CliException if they do not go together
   */
  Columns columns() {
    if (times.size() > 2) {
      throw CliException.usage(
          "--time: given " + times.size() + " times (expected: once, or for date and time of day)");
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

  /** Whether there is a column of times. */
  boolean hasTime() {
    return !times.isEmpty();
  }

  /** Whether there is a column of metrics. */
  boolean hasMetric() {
    return metricColumn != null;
  }

  /** The first option that is given; null if none is. */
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
