package org.tallyring.proto.criterion;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.v1.Filter;

/**
 * An attribute as an element of {@code by}: {@code category}, or {@code category:2} for the first
 * two levels of its paths.
 *
 * @param levels {@link #ALL_LEVELS} for whole values
 */
public record AttributeGrouping(String name, int levels) {
  /** The levels of a grouping by whole values. */
  public static final int ALL_LEVELS = Integer.MAX_VALUE;

  private static final Pattern WITH_LEVELS = Pattern.compile("([^:]+):([1-9][0-9]{0,2})");

  /** Parses an element. Without valid levels, all of it is the name. */
  public static AttributeGrouping parse(String by) {
    Matcher parts = WITH_LEVELS.matcher(by);
    return parts.matches()
        ? new AttributeGrouping(parts.group(1), Integer.parseInt(parts.group(2)))
        : new AttributeGrouping(by, ALL_LEVELS);
  }

  /** The group of a value. */
  public String groupOf(String value) {
    return levels == ALL_LEVELS ? value : AttributeRules.firstLevels(value, levels);
  }

  /** The filter that selects the keys of a group, or the increments if this is a label. */
  public Filter filterOf(String group) {
    boolean isSubtree = AttributeRules.withAncestors(group).size() == levels;
    return Filter.newBuilder()
        .setName(name)
        .setOperator(isSubtree ? Filter.Operator.OPERATOR_UNDER : Filter.Operator.OPERATOR_IN)
        .addValues(group)
        .build();
  }
}
