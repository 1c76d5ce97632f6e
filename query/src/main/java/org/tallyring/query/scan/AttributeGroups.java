package org.tallyring.query.scan;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.carrotsearch.hppc.IntArrayList;
import com.carrotsearch.hppc.IntObjectHashMap;
import com.google.common.collect.Lists;
import com.google.common.hash.Hashing;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.criterion.AttributeGrouping;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.topology.name.LabelRules;

/**
 * Divides the keys of a range into the groups of their attribute values. A key with a list is in
 * the group of each element. Not thread-safe.
 */
final class AttributeGroups {
  /** The most places that the keys of one range can take in groups: 64 MB. */
  private static final long MAX_MEMBERS = 16_000_000;

  private static final List<String> NONE = List.of(LabelRules.NONE);

  private final ScanPlan plan;
  private final Runnable checkpoint;
  private final List<String> by;

  /** For each attribute, the groups of a slot. */
  private final List<IntFunction<List<String>>> groupings;

  AttributeGroups(ScanPlan plan, RangeAttributes attributes, Runnable checkpoint) {
    this.plan = plan;
    this.checkpoint = checkpoint;
    by = LabelGroups.names(plan.getBy());
    groupings =
        plan.getByAttributesList().stream()
            .map(AttributeGrouping::parse)
            .map(grouping -> groupsBySlot(grouping, attributes.column(grouping.name())))
            .toList();
  }

  private static IntFunction<List<String>> groupsBySlot(
      AttributeGrouping grouping, @Nullable AttributeColumn column) {
    if (column == null) {
      return slot -> NONE;
    }
    // Bounded, because every key can have its own value.
    IntObjectHashMap<List<String>> known = new IntObjectHashMap<>();
    known.put(AttributeColumn.NO_VALUE, NONE);
    return slot -> {
      int id = column.idOf(slot);
      List<String> groups = known.get(id);
      if (groups == null) {
        List<String> values = column.value(id).getValuesList();
        groups =
            values.size() == 1
                ? List.of(grouping.groupOf(values.getFirst()))
                : values.stream().map(grouping::groupOf).distinct().toList();
        if (known.size() < ScanLimits.MAX_ROWS) {
          known.put(id, groups);
        }
      }
      return groups;
    };
  }

  /**
   * The groups of some keys, by {@code GroupId.value}.
   *
   * @param labelGroup the values of the labels that the plan also groups by
   * @param slots ascending
   */
  Map<String, IntArrayList> divide(String labelGroup, int[] slots) {
    List<String> labels = LabelGroups.values(labelGroup);
    Map<String, IntArrayList> members = new LinkedHashMap<>();
    long places = 0;
    for (int slot : slots) {
      for (String group : groupsOf(slot, labels)) {
        if (isInPart(group)) {
          members.computeIfAbsent(group, added -> new IntArrayList(1)).add(slot);
        }
        if (++places % (1 << 16) == 0) {
          checkpoint.run();
        }
      }
      if (members.size() > ScanLimits.MAX_ROWS) {
        throw ScanLimits.tooManyGroups();
      }
      if (places > MAX_MEMBERS + slots.length) {
        throw ScanLimits.exceeded("16,000,000 keys in the groups of one range");
      }
    }
    return members;
  }

  private boolean isInPart(String group) {
    return plan.getValueParts() == 0
        || Math.floorMod(
                Hashing.murmur3_32_fixed().hashString(group, UTF_8).asInt(), plan.getValueParts())
            == plan.getValuePart();
  }

  /** The number of groups that a key is in. */
  int countOf(int slot) {
    int count = 1;
    for (IntFunction<List<String>> grouping : groupings) {
      count *= grouping.apply(slot).size();
    }
    return count;
  }

  private List<String> groupsOf(int slot, List<String> labels) {
    if (by.size() == 1) {
      return groupings.getFirst().apply(slot);
    }
    Iterator<String> label = labels.iterator();
    Iterator<IntFunction<List<String>>> attribute = groupings.iterator();
    List<List<String>> choices = new ArrayList<>();
    for (String name : by) {
      choices.add(
          plan.getByAttributesList().contains(name)
              ? attribute.next().apply(slot)
              : List.of(label.next()));
    }
    return Lists.transform(
        Lists.cartesianProduct(choices), values -> LabelGroups.group(values.stream()));
  }
}
