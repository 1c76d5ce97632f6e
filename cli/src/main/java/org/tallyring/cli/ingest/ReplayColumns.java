package org.tallyring.cli.ingest;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.MappingOptions;
import picocli.CommandLine.Option;

/** The options that map input columns to the fields of an increment. */
final class ReplayColumns {

  @Option(
      names = "--key",
      paramLabel = "COL",
      description =
          "The column of the key. Default in an access log: the request target, prefixed with the host if the log has one. Repeat it to join several columns with |.")
  private List<String> keys = new ArrayList<>();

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
      description =
          "The column of the amount to add, or of the value for a max, min or last metric. Default: 1 per row.")
  private @Nullable String delta;

  @Option(
      names = "--sample-weight",
      paramLabel = "FORMULA",
      description =
          "With --amount: the number of events that a row stands for, such as 100, a column, or 1/rate. Needs sampled metrics.")
  private @Nullable String sampleWeight;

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
      description =
          "A label and its column: country, or country=region if the column has another"
              + " name. Repeatable, up to 4 labels. The metric must have the label; --create"
              + " adds it to new metrics.")
  private List<String> labels = new ArrayList<>();

  @Option(
      names = "--attribute",
      paramLabel = "NAME[=COL]",
      description =
          "Import a catalog instead of events: set this attribute of each key from a column. An empty cell removes it. Repeatable; several columns of one attribute make a list.")
  private List<String> attributes = new ArrayList<>();

  @Option(
      names = "--split",
      paramLabel = "NAME=SEPARATOR",
      description =
          "With --attribute: split the cells of an attribute into a list, as in tags=, or 'tags=|'. Repeatable.")
  private List<String> splits = new ArrayList<>();

  @Option(
      names = "--version-column",
      paramLabel = "COL",
      description =
          "With --attribute: the column of each row's version, a positive integer or a time. A row with a lower version than its key's is skipped as a duplicate.")
  private @Nullable String versionColumn;

  @Option(
      names = "--amount",
      paramLabel = "METRIC[=FORMULA]",
      description =
          "A metric and its amount, instead of --metric and --delta: units=Quantity, or revenue='Quantity*UnitPrice' with + - * / and"
              + " parentheses. Quote a column name with other characters: '\"Unit Price\"'. Without a formula, each row counts 1."
              + " Repeatable; the amounts of a row count atomically.")
  private List<String> amounts = new ArrayList<>();

  @Option(
      names = "--where",
      paramLabel = "CONDITION",
      description =
          "Count only rows that meet a condition: COL=VALUE, COL!=VALUE, COL^=PREFIX, COL!^=PREFIX"
              + ", 'COL in (A,B)', or a numeric comparison such as 'COL>=30' with <, <=, > or >=. Repeat it to require several.")
  private List<String> where = new ArrayList<>();

  @Option(
      names = "--changes",
      paramLabel = "FORMAT",
      description =
          "debezium: read change events. An update retracts the old row and adds the new one, and a delete retracts.")
  private @Nullable String changes;

  @Option(
      names = "--decimal-mark",
      paramLabel = "MARK",
      description =
          "point or comma: the decimal mark of amounts. Default: detected per column in a file, but not in a stream.")
  private @Nullable String decimalMark;

  @Option(
      names = "--null",
      paramLabel = "WORD",
      description =
          "Read a cell with this word as empty, in every column: N/A. It is case-sensitive. Repeatable.")
  private List<String> nulls = new ArrayList<>();

  @Option(
      names = "--default",
      paramLabel = "COLUMN=VALUE",
      description =
          "The value of a column where it is missing, null or empty: discount=0, or paid_at=now for the time. Repeatable.")
  private List<String> defaults = new ArrayList<>();

  /**
   * Returns the column mapping.
   *
   * @param metric the value of {@code --metric}
   */
  InputColumns columns(@Nullable String metric) {
    if (attributes.isEmpty() && (versionColumn != null || !splits.isEmpty())) {
      throw CliException.usage("--split and --version-column need --attribute");
    }
    Map<String, List<String>> values =
        new HashMap<>(Map.of("time", times, "label", labels, "amount", amounts, "where", where));
    BiConsumer<String, @Nullable String> single =
        (name, value) -> values.put(name, Stream.ofNullable(value).toList());
    values.put("key", keys);
    values.put("attribute", attributes);
    single.accept("version_column", versionColumn);
    single.accept("metric", metric);
    single.accept("metric_column", metricColumn);
    single.accept("delta", delta);
    single.accept("sample_weight", sampleWeight);
    single.accept("user", user);
    single.accept("event_id", eventId);
    single.accept("changes", changes);
    single.accept("decimal_mark", decimalMark);
    values.put("null", nulls);
    values.put("default", defaults);
    return MappingOptions.parse(values, name -> "--" + name.replace('_', '-'));
  }

  List<String> splits() {
    return splits;
  }

  boolean hasTime() {
    return !times.isEmpty();
  }

  boolean hasMetric() {
    return metricColumn != null;
  }
}
