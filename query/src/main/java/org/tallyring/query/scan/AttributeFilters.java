package org.tallyring.query.scan;

import com.google.common.collect.Iterables;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.Filter;
import org.tallyring.topology.name.LabelRules;

/** Selects the slots of the keys whose attributes pass all of some filters. Immutable. */
public final class AttributeFilters implements IntPredicate {
  /** Looking a key up costs about as much as passing over this many. */
  private static final int KEYS_PER_LOOKUP = 32;

  private static final int MIN_LOOKUPS = 16;

  /** One filter, as the ids that it names. */
  private record Match(AttributeColumn column, BitSet ids, boolean wanted) {
    boolean isIndexed() {
      return wanted && !ids.get(AttributeColumn.NO_VALUE);
    }

    /** Assumes that all values are equally frequent. */
    double share() {
      return (double) ids.cardinality() / column.idLimit();
    }
  }

  private final List<Match> matches = new ArrayList<>();
  private boolean rejectsAll;

  public AttributeFilters(List<Filter> filters, RangeAttributes attributes) {
    for (Filter filter : filters) {
      AttributeColumn column = attributes.column(filter.getName());
      boolean wanted = filter.getOperator() != Filter.Operator.OPERATOR_NOT_IN;
      boolean namesNone = Iterables.any(filter.getValuesList(), LabelRules::isNone);
      if (column == null) {
        rejectsAll |= namesNone != wanted;
        continue;
      }
      BitSet ids = new BitSet();
      ids.set(AttributeColumn.NO_VALUE, namesNone);
      for (String value : filter.getValuesList()) {
        if (!value.isEmpty()) {
          column.findIds(value, filter.getOperator() == Filter.Operator.OPERATOR_UNDER, ids);
        }
      }
      matches.add(new Match(column, ids, wanted));
    }
  }

  /** The number of keys of a range up to which looking each up beats a pass over all. */
  static int maxLookups(int keys) {
    return Math.max(MIN_LOOKUPS, keys / KEYS_PER_LOOKUP);
  }

  @Override
  public boolean test(int slot) {
    for (Match match : matches) {
      if (match.ids.get(match.column.idOf(slot)) != match.wanted) {
        return false;
      }
    }
    return !rejectsAll;
  }

  /** The ascending slots that pass, if an index shows that they are few among all; else null. */
  public int @Nullable [] fewSlots(int keys) {
    if (rejectsAll) {
      return new int[0];
    }
    // No streams, because every query of a category does this in every range.
    Match narrowest = null;
    for (Match match : matches) {
      if (match.isIndexed() && (narrowest == null || match.share() < narrowest.share())) {
        narrowest = match;
      }
    }
    int[] slots =
        narrowest == null ? null : narrowest.column.slotsOf(narrowest.ids, maxLookups(keys));
    if (slots == null) {
      return null;
    }
    int passing = 0;
    for (int slot : slots) {
      if (test(slot)) {
        slots[passing++] = slot;
      }
    }
    return Arrays.copyOf(slots, passing);
  }
}
