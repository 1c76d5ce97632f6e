package org.tallyring.mapping;

import com.google.common.collect.Maps;
import com.google.common.collect.Streams;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maps the columns of a record to the fields of an increment.
 *
 * @param keys the parts of the key; empty for the format's default
 * @param time the event time; null if the file has none
 * @param clock the time of day, if {@code time} has only the date; otherwise null
 * @param metric null if all rows have the same metric
 * @param delta null for 1
 * @param eventId null for none
 * @param user null for none
 * @param labels the label columns, by label name
 * @param rows the options that skip or fill rows
 * @param amounts replace {@code metric} and {@code delta}, unless they are empty
 * @param changes whether the records are Debezium's change events
 * @param decimalMark that of all numbers in strings; null if it is not given
 * @param nulls the words that stand for an empty cell
 * @param isCatalog whether the labels are the columns of {@link AttributeParser}. A list without a
 *     key is then a {@link ListCell} instead of several rows, and a missing JSON field is omitted
 */
public record InputColumns(
    List<ColumnRef> keys,
    @Nullable ColumnRef time,
    @Nullable ColumnRef clock,
    @Nullable ColumnRef metric,
    @Nullable ColumnRef delta,
    @Nullable ColumnRef eventId,
    @Nullable ColumnRef user,
    Map<String, ColumnRef> labels,
    RowOptions rows,
    AmountColumns amounts,
    boolean changes,
    @Nullable DecimalMark decimalMark,
    Set<String> nulls,
    boolean isCatalog) {

  /** The same columns with other row options. */
  public InputColumns with(RowOptions options) {
    return new InputColumns(
        keys,
        time,
        clock,
        metric,
        delta,
        eventId,
        user,
        labels,
        options,
        amounts,
        changes,
        decimalMark,
        nulls,
        isCatalog);
  }

  /** A mapping with the same key and string conditions, whose only other column is its delta. */
  public InputColumns withOnlyDelta(ColumnRef column) {
    List<RowCondition> where = rows.where().stream().filter(each -> !each.isNumeric()).toList();
    return new InputColumns(
        keys,
        null,
        null,
        null,
        column,
        null,
        null,
        Map.of(),
        new RowOptions(where, rows.fillDown(), rows.fillWithin(), false, false, false),
        AmountColumns.NONE,
        changes,
        decimalMark,
        nulls,
        isCatalog);
  }

  /** The same mapping without its decimal mark. */
  public InputColumns withoutDecimalMark() {
    return new InputColumns(
        keys, time, clock, metric, delta, eventId, user, labels, rows, amounts, changes, null,
        nulls, isCatalog);
  }

  /** The same mapping, with the columns as the input spells them. */
  public InputColumns spelled(UnaryOperator<ColumnRef> spelling) {
    Function<@Nullable ColumnRef, @Nullable ColumnRef> optional =
        column -> column == null ? null : spelling.apply(column);
    return new InputColumns(
        keys.stream().map(spelling).toList(),
        optional.apply(time),
        optional.apply(clock),
        optional.apply(metric),
        optional.apply(delta),
        optional.apply(eventId),
        optional.apply(user),
        new TreeMap<>(Maps.transformValues(labels, spelling::apply)),
        rows.withConditions(each -> each.with(spelling.apply(each.column()))),
        amounts.spelled(spelling),
        changes,
        decimalMark,
        nulls,
        isCatalog);
  }

  /** A cell, or the empty string if it has one of the {@link #nulls}. */
  public String withoutNull(String cell) {
    return !nulls.isEmpty() && nulls.contains(cell.strip()) ? "" : cell;
  }

  /** Whether a row whose time is empty is valid, as a row without a time is. */
  boolean isTimeOptional() {
    return rows.times().at() != null || (time != null && "".equals(time.fallback()));
  }

  /** Whether the records have numbers, and do not only count 1 each. */
  public boolean hasNumbers() {
    return delta != null || !amounts.isEmpty();
  }

  /** The columns that are read as numbers: the delta, or the operands of the amounts. */
  public List<ColumnRef> numbers() {
    return delta == null ? amounts.operands() : List.of(delta);
  }

  /** The indexes of the {@link #numbers} that the amount of a metric reads. */
  public List<Integer> numbersOf(String name) {
    return delta == null ? amounts.operandsOf(name) : List.of(0);
  }

  /** All columns that the options name. */
  public List<ColumnRef> given() {
    return Streams.concat(
            keys.stream(),
            Stream.of(time, clock, metric, delta, eventId, user),
            Stream.of(labels.values(), amounts.operands(), rows.columns())
                .flatMap(Collection::stream))
        .filter(Objects::nonNull)
        .map(Objects::requireNonNull)
        .toList();
  }

  /** Whether a header has all given columns. */
  public boolean areIn(List<String> names) {
    return given().stream().allMatch(column -> column.isIn(names));
  }
}
