package org.tallyring.files;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which columns of a file matter.
 *
 * @param key what is counted; null if that is for the format to say
 * @param time when it happened; null if the file does not say
 * @param clock the time of day, where {@code time} has the date only; null if it is there
 * @param metric the metric to add to; null if it is the same for all rows
 * @param delta how much to add; null for 1
 * @param eventId which event it is; null for none
 * @param user who did it; null if the file does not say
 * @param labels what it can be broken down by, by the names of the labels
 * @param rows which rows are skipped or completed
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

  /** Columns of a file whose rows all count as they are. */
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

  /** Those that are given. */
  List<ColumnRef> given() {
    return Stream.concat(
            Stream.of(key, time, clock, metric, delta, eventId, user),
            Stream.concat(labels.values().stream(), rows.columns().stream()))
        .filter(Objects::nonNull)
        .map(Objects::requireNonNull)
        .toList();
  }

  /** Whether a file with these headings has all of them. */
  boolean areIn(List<String> names) {
    return given().stream().allMatch(column -> column.isIn(names));
  }
}
