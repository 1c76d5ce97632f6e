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

  /** Whether the list holds nothing but labels, and so describes one event instead of several. */
  private final boolean hasOnlyLabels;

  /** The error of a second row, by its line, if an amount belongs to none of the rows. */
  private @Nullable LongFunction<String> unassignable;

  private boolean isEmpty;
  private int rows;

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
    int event = Math.max(numbers, Math.max(subject, selection));
    hasOnlyLabels = event == 0 && all > 0 && !columns.legacy();
    for (String metric : AmountParser.fixedMetrics(columns, DELTA)) {
      List<ColumnRef> read =
          columns.numbersOf(metric).stream().map(columns.numbers()::get).toList();
      int own = read.isEmpty() ? Math.max(target, selection) : deepest.applyAsInt(read.stream());
      if (read.isEmpty() && event < all && !columns.legacy()) {
        ColumnRef label =
            Collections.max(columns.labels().values(), Comparator.comparingInt(depth));
        unassignable = line -> SEVERAL_VALUES.formatted(label.text(), line);
      } else if (own == all || (own == numbers && subject == all) || columns.legacy()) {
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

  /** Starts a record, and returns its number of rows. An empty list may still yield one. */
  public int begin(int elements) {
    events.clear();
    rows = 0;
    isEmpty = elements == 0;
    return isEmpty && (hasOnlyLabels || (!perRecord.isEmpty() && !selectsElements)) ? 1 : elements;
  }

  /**
   * Returns the metrics that the next row omits. Call it for each row that meets the conditions.
   *
   * @throws MappingException if the row would count an amount of its record again
   */
  public Set<String> nextOmitted(long line) {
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
