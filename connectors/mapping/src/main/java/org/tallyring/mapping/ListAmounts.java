package org.tallyring.mapping;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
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

  private final Set<String> perRecord = new HashSet<>();
  private final Set<String> perElement = new HashSet<>();
  private final Multiset<String> events = HashMultiset.create();
  private final boolean selectsElements;
  private final boolean hasOuterId;

  /** An amount of the record that belongs to none of its rows. */
  private @Nullable String unassignable;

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
    for (String metric : AmountParser.fixedMetrics(columns, DELTA)) {
      List<ColumnRef> read =
          columns.numbersOf(metric).stream().map(columns.numbers()::get).toList();
      int own = read.isEmpty() ? Math.max(target, selection) : deepest.applyAsInt(read.stream());
      // In the second case each key inherits the amount, as the tags of a post do its views.
      if (own == all || (own == numbers && subject == all) || columns.legacy()) {
        perElement.add(metric);
      } else if (own == 0 && target == 0) {
        perRecord.add(metric);
      } else {
        unassignable = read.isEmpty() ? metric : read.get(0).text();
      }
    }
  }

  /** Starts a record, and returns its number of rows. An empty list may still yield one. */
  public int begin(int elements) {
    events.clear();
    rows = 0;
    isEmpty = elements == 0;
    return isEmpty && !perRecord.isEmpty() && !selectsElements ? 1 : elements;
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
      throw new MappingException(
          "amount "
              + unassignable
              + " is outside the list of record "
              + line
              + ", and would count once per element. Count it separately, with a key and labels from outside the list");
    }
    return perRecord;
  }

  /** The event id of the next row. Two lines of an order with the same key are no duplicates. */
  public @Nullable String eventId(@Nullable String key, @Nullable String id) {
    int earlier = !hasOuterId || id == null || id.isEmpty() ? 0 : events.add(key + '\n' + id, 1);
    return earlier == 0 ? id : id + "#" + (earlier + 1);
  }
}
