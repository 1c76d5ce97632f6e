package org.tallyring.mapping;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Distributes the amounts of a record over the rows that its list yields, so that the total of an
 * order does not count once per line. Not thread-safe.
 *
 * <p>An outer amount counts once per record, even with an empty list, if the key, metric, time,
 * user and labels are outer too. It counts for each element if no amount is in the list. Otherwise
 * a second element is an error.
 *
 * <p>With an outer event id, further elements of one key get the ids {@code ID#2}, {@code ID#3} and
 * so on. So a redelivered record counts once if its elements keep their order.
 */
public final class ListAmounts {

  /** Stands for the metric of {@code --delta}, which only the row may know. */
  private static final String DELTA = "";

  private static final String OUTSIDE_LIST =
      "amount %s is outside the list of record %d, and would count once per element. Count it separately, with a key and labels from outside the list";
  private static final String SEVERAL_VALUES =
      "label column %1$s has several values in record %2$d, whose key would count once per value. Remove the label. To count each value too, import another metric with %1$s as a part of its key";

  private final Set<String> perRecord = new HashSet<>();
  private final Set<String> perElement = new HashSet<>();
  private final Multiset<String> events = HashMultiset.create();
  private final boolean selectsElements;
  private final boolean hasOuterId;

  /** The number of lists that the columns of an event are in. Deeper lists hold only labels. */
  private final int eventDepth;

  /** The error of a second row of one event, by its line; null without a list of labels. */
  private final @Nullable LongFunction<String> severalLabels;

  /** The error of a second row, by its line, if an amount belongs to none of the rows. */
  private @Nullable LongFunction<String> unassignable;

  private boolean isEmpty;
  private int rows;
  private int rowsOfEvent;

  /**
   * Classifies the amounts of a mapping.
   *
   * @param depth the number of lists that a column is in
   */
  public ListAmounts(InputColumns columns, ToIntFunction<ColumnRef> depth) {
    ToIntFunction<Stream<@Nullable ColumnRef>> deepest =
        some -> some.filter(Objects::nonNull).mapToInt(depth).max().orElse(0);
    int all = deepest.applyAsInt(columns.given().stream());
    int numbers = deepest.applyAsInt(columns.numbers().stream());
    int subject =
        deepest.applyAsInt(
            Stream.concat(
                columns.keys().stream(),
                Stream.of(columns.metric(), columns.time(), columns.clock(), columns.user())));
    int target = Math.max(subject, deepest.applyAsInt(columns.labels().values().stream()));
    int id = deepest.applyAsInt(Stream.ofNullable(columns.eventId()));
    int selection = Math.max(id, deepest.applyAsInt(columns.rows().columns().stream()));
    selectsElements = selection > 0;
    hasOuterId = id < all;
    int condition =
        deepest.applyAsInt(
            columns.rows().columns().stream().filter(column -> !isLabel(columns, column)));
    int event = Math.max(Math.max(numbers, subject), Math.max(id, condition));
    severalLabels = event < all ? severalLabels(columns, depth) : null;
    eventDepth = severalLabels == null ? all : event;
    if (eventDepth == 0) {
      return;
    }
    for (String metric : AmountParser.fixedMetrics(columns, DELTA)) {
      List<ColumnRef> read =
          columns.numbersOf(metric).stream().map(columns.numbers()::get).toList();
      int own = read.isEmpty() ? Math.max(target, selection) : deepest.applyAsInt(read.stream());
      if (own >= eventDepth || (own == numbers && subject == eventDepth)) {
        // In the second case each key inherits the amount, as the tags of a post do its views.
        perElement.add(metric);
      } else if (own == 0 && target == 0) {
        perRecord.add(metric);
      } else {
        String amount = read.isEmpty() ? metric : read.get(0).text();
        unassignable = line -> OUTSIDE_LIST.formatted(amount, line);
      }
    }
  }

  private static boolean isLabel(InputColumns columns, ColumnRef column) {
    return columns.labels().values().stream().anyMatch(label -> label.text().equals(column.text()));
  }

  private static LongFunction<String> severalLabels(
      InputColumns columns, ToIntFunction<ColumnRef> depth) {
    ColumnRef label = Collections.max(columns.labels().values(), Comparator.comparingInt(depth));
    return columns.numbers().isEmpty()
        ? line -> SEVERAL_VALUES.formatted(label.text(), line)
        : line -> OUTSIDE_LIST.formatted(columns.numbers().get(0).text(), line);
  }

  /** Whether an element of this many lists is an event although its next list is empty. */
  boolean isEvent(int depth) {
    return severalLabels != null && depth >= eventDepth;
  }

  /** Announces that the next row begins an element of this many lists. */
  void beginElement(int depth) {
    if (depth <= eventDepth) {
      rowsOfEvent = 0;
    }
  }

  /** Starts a record, and returns its number of rows. An empty list may still yield one. */
  public int begin(int elements) {
    events.clear();
    rows = 0;
    rowsOfEvent = 0;
    isEmpty = elements == 0;
    return isEmpty && (isEvent(0) || (!perRecord.isEmpty() && !selectsElements)) ? 1 : elements;
  }

  /**
   * Returns the metrics that the next row omits. Call it for each row that meets the conditions.
   *
   * @throws MappingException if the row would count an amount of its record again
   */
  public Set<String> nextOmitted(long line) {
    if (severalLabels != null && ++rowsOfEvent > 1) {
      throw new MappingException(severalLabels.apply(line));
    }
    if (++rows == 1) {
      return isEmpty ? perElement : Set.of();
    }
    if (unassignable != null) {
      throw new MappingException(unassignable.apply(line));
    }
    return perRecord;
  }

  /** The event id of the next row. Two lines of an order with the same key are no duplicates. */
  public @Nullable String eventId(@Nullable String key, @Nullable String id) {
    int earlier = !hasOuterId || id == null || id.isEmpty() ? 0 : events.add(key + '\n' + id, 1);
    return earlier == 0 ? id : id + "#" + (earlier + 1);
  }
}
