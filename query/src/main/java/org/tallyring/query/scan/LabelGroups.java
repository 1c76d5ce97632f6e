package org.tallyring.query.scan;

import com.google.common.base.Splitter;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Encodes a grouping by several labels like one by a single label, whose values are tuples. */
public final class LabelGroups {
  /** No value contains it, and it sorts first, so tuples sort by their first value first. */
  private static final String SEPARATOR = "\0";

  private LabelGroups() {}

  /** The labels of {@code ScanPlan.by} or {@code Dimension.name}. */
  public static List<String> names(String by) {
    return Splitter.on(',').omitEmptyStrings().splitToList(by);
  }

  /** The label values of {@code GroupId.value}. */
  public static List<String> values(String group) {
    return Splitter.on(SEPARATOR).splitToList(group);
  }

  /** The {@code QueryRow.value} of a group. */
  public static String text(String group) {
    return group.replace(SEPARATOR, ",");
  }

  /**
   * The group of a {@link #text}. Commas beyond those between the labels belong to the last value.
   */
  public static String parse(String text, String by) {
    return group(Splitter.on(',').limit(names(by).size()).splitToStream(text));
  }

  static String group(Stream<String> values) {
    return values.collect(Collectors.joining(SEPARATOR));
  }
}
