package org.tallyring.files;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maps the columns of a file to the fields of an increment.
 *
 * @param key null for the format's default
 * @param time the event time; null if the file has none
 * @param clock the time of day, if {@code time} has only the date; otherwise null
 * @param metric null if all rows have the same metric
 * @param delta null for 1
 * @param eventId null for none
 * @param user null for none
 * @param labels the label columns, by label name
 * @param rows the options that skip or fill rows
 */
public record Columns(
    @Nullable ColumnRef key,
    @Nullable ColumnRef time,
    @Nullable ColumnRef clock,
    @Nullable ColumnRef metric,
    @Nullable ColumnRef delta,
    @Nullable ColumnRef eventId,
    @Nullable ColumnRef user,
    Map<String, ColumnRef> labels,
    RowOptions rows) {

  /** Creates a mapping without row options. */
  public Columns(
      @Nullable ColumnRef key,
      @Nullable ColumnRef time,
      @Nullable ColumnRef clock,
      @Nullable ColumnRef metric,
      @Nullable ColumnRef delta,
      @Nullable ColumnRef eventId,
      @Nullable ColumnRef user,
      Map<String, ColumnRef> labels) {
    this(key, time, clock, metric, delta, eventId, user, labels, RowOptions.NONE);
  }

  /** The same columns with other row options. */
  public Columns with(RowOptions options) {
    return new Columns(key, time, clock, metric, delta, eventId, user, labels, options);
  }

  /** All columns that the options name. */
  List<ColumnRef> given() {
    return Stream.concat(
            Stream.of(key, time, clock, metric, delta, eventId, user),
            Stream.concat(labels.values().stream(), rows.columns().stream()))
        .filter(Objects::nonNull)
        .map(Objects::requireNonNull)
        .toList();
  }

  /** Whether a header has all given columns. */
  boolean areIn(List<String> names) {
    return given().stream().allMatch(column -> column.isIn(names));
  }
}
