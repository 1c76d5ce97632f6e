package org.tallyring.query.result;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashBasedTable;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Table;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.tallyring.proto.internal.v1.AttributedKey;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.WithinProbes;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.v1.AttributeValue;
import org.tallyring.proto.v1.RankWithin;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.scan.RowOrder;
import org.tallyring.query.scan.ScanLimits;

/**
 * The ranks of keys within their values of an attribute. The ranges count the other keys, and this
 * class adds the requested ones with their present counts and attributes. So the ranks of one
 * response agree with each other, even if a range's ranking is a moment older.
 */
public final class Badges {
  /** Leaves room for the plan in a message to a shard. */
  private static final int MAX_PROBE_BYTES = 3 << 20;

  private final QueryPlan plan;
  private final Comparator<KeyRow> order;
  private final List<KeyRow> rows = new ArrayList<>();

  /** The values in which each key wants its rank. */
  private final SetMultimap<ByteString, String> wanted = LinkedHashMultimap.create();

  /** By wanted value, the indexes of the ranked keys under it, in rank order. */
  private final Map<String, List<Integer>> members = new LinkedHashMap<>();

  /**
   * Prepares the ranks.
   *
   * @param lookup the rows of the keys that are ranked
   * @param keys the keys that exist, with the attribute
   */
  public Badges(QueryPlan plan, ScanResponse lookup, Collection<AttributedKey> keys) {
    this.plan = plan;
    boolean ascending = plan.scan().getAscending();
    order =
        plan.hasEqualTies()
            ? (row, other) -> RowOrder.compare(ascending, row.getValue(), other.getValue())
            : RowOrder.of(ascending);
    long bytes = 0;
    for (AttributedKey key : keys) {
      for (String value : valuesOf(key)) {
        for (String path :
            plan.request().getAllLevels() ? AttributeRules.withAncestors(value) : List.of(value)) {
          wanted.put(key.getKey(), path);
          bytes += members.putIfAbsent(path, new ArrayList<>()) == null ? path.length() + 16 : 2;
        }
      }
      requireSmall(bytes);
    }
    Map<ByteString, KeyRow> ranked = new HashMap<>();
    lookup
        .getGroupsList()
        .forEach(group -> group.getRowsList().forEach(row -> ranked.put(row.getKey(), row)));
    for (AttributedKey key : keys) {
      KeyRow row = ranked.getOrDefault(key.getKey(), KeyRow.getDefaultInstance());
      if (ranked.containsKey(key.getKey())) {
        valuesOf(key).stream()
            .flatMap(value -> AttributeRules.withAncestors(value).stream())
            .distinct()
            .map(members::get)
            .filter(Objects::nonNull)
            .forEach(under -> under.add(rows.size()));
      }
      rows.add(row.toBuilder().clearCounts().setKey(key.getKey()).setSlot(key.getSlot()).build());
    }
    members.values().forEach(under -> under.sort(Comparator.comparing(rows::get, order)));
  }

  private static void requireSmall(long bytes) {
    if (bytes > MAX_PROBE_BYTES) {
      throw ScanLimits.exceeded("3 MiB of keys and values in ranks within an attribute");
    }
  }

  private List<String> valuesOf(AttributedKey key) {
    return key.getAttributesOrDefault(
            plan.request().getWithin(), AttributeValue.getDefaultInstance())
        .getValuesList();
  }

  /** The selection for a scan of the query's ranking. */
  public RowSelection probes() {
    RowSelection.Builder selection = RowSelection.newBuilder().setEqualTies(plan.hasEqualTies());
    WithinProbes.Builder probes =
        selection.getWithinBuilder().setAttribute(plan.request().getWithin()).addAllRows(rows);
    members.forEach((value, under) ->
        probes.addValues(WithinProbes.Value.newBuilder().setValue(value).addAllRows(under)));
    RowSelection built = selection.build();
    requireSmall(built.getSerializedSize());
    return built;
  }

  /** The ranks of each key, from the result of that scan. */
  public ListMultimap<ByteString, RankWithin> ranks(ScanResponse positions) {
    Map<String, ScanGroup> groups = new HashMap<>();
    positions.getGroupsList().forEach(group -> groups.put(group.getId().getValue(), group));
    Table<ByteString, String, Long> ranks = HashBasedTable.create();
    members.forEach((value, under) -> {
      ScanGroup others = groups.get(value);
      for (int i = 0, before = 0; i < under.size(); i++) {
        KeyRow row = rows.get(under.get(i));
        before = order.compare(rows.get(under.get(before)), row) == 0 ? before : i;
        ranks.put(
            row.getKey(),
            value,
            1L + before + (others == null ? 0 : others.getPositions(i).getBefore()));
      }
    });
    ListMultimap<ByteString, RankWithin> byKey = ArrayListMultimap.create();
    wanted.forEach((key, value) ->
        byKey.put(
            key,
            RankWithin.newBuilder()
                .setValue(value)
                .setRank(Objects.requireNonNullElse(ranks.get(key, value), 0L))
                .setTotal(
                    groups.getOrDefault(value, ScanGroup.getDefaultInstance()).getKeys()
                        + members.getOrDefault(value, List.of()).size())
                .build()));
    return byKey;
  }
}
