package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Maps;
import com.google.common.collect.Table;
import com.google.common.collect.TreeBasedTable;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.internal.v1.AttributesSet;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.AttributeUpdate;
import org.tallyring.proto.v1.AttributeValue;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** The attributes of {@link AllOperationsModelTest}, as plain maps. It follows the manual. */
final class ModelAttributes {
  static final ImmutableList<String> NAMES = ImmutableList.of("category", "seller");

  private static final ImmutableList<String> VALUES =
      ImmutableList.of(
          "home", "home/bath", "home/kitchen", "home/kitchen/pans", "homeware", "home-2");

  /** By key and name. */
  private final Table<String, String, List<String>> values = TreeBasedTable.create();

  private final Map<String, Long> versions = new HashMap<>();

  /** Journals a random update of each key, and compares which are stale. */
  void set(ModelCluster cluster, List<String> keys, Random random, long now) {
    for (int range = 0; range < cluster.ranges(); range++) {
      AttributesSet.Builder entry = AttributesSet.newBuilder().setNamespaceUid(Batches.UID);
      List<Integer> stale = new ArrayList<>();
      for (String key : keys) {
        if (cluster.rangeOf(key) == range && !apply(key, entry.addUpdatesBuilder(), random)) {
          stale.add(entry.getUpdatesCount() - 1);
        }
      }
      cluster.apply(range, JournalEntry.newBuilder().setAttributesSet(entry).build(), now);
      assertThat(cluster.owner(range).engine.lastStaleUpdates())
          .as("stale updates")
          .isEqualTo(stale);
    }
  }

  private boolean apply(String key, AttributeUpdate.Builder update, Random random) {
    String name = NAMES.get(random.nextInt(NAMES.size()));
    List<String> drawn =
        random.ints(random.nextInt(4), 0, VALUES.size()).mapToObj(VALUES::get).toList();
    // Both halves of a version decide.
    long version = random.nextBoolean() ? 0 : random.nextLong(3) << 32 | random.nextLong(4) << 30;
    update
        .setKey(ByteString.copyFromUtf8(key))
        .setVersion(version)
        .putAttributes(name, AttributeValue.newBuilder().addAllValues(drawn).build());
    if (version != 0 && version < versions.getOrDefault(key, 0L)) {
      return false;
    }
    versions.merge(key, version, Math::max);
    values.remove(key, name);
    if (!drawn.isEmpty()) {
      values.put(key, name, drawn.stream().distinct().toList());
    }
    return true;
  }

  boolean hasAny(String key) {
    return values.containsRow(key);
  }

  void delete(Predicate<String> keys) {
    values.rowKeySet().removeIf(keys);
    versions.keySet().removeIf(keys);
  }

  /** A version alone does not keep a key. */
  void dropVersionsOfExpiredKeys(ModelCluster cluster, boolean mayHaveExpired) {
    versions.keySet().removeIf(key -> mayHaveExpired && !hasAny(key) && !cluster.holds(key));
  }

  /** Compares the keys under a random value, and their attributes, in every range. */
  void check(ModelCluster cluster, Random random) {
    String name = NAMES.get(random.nextInt(NAMES.size()));
    String path = VALUES.get(random.nextInt(VALUES.size()));
    Interval all = Interval.window(WindowLevel.ALL, 0);
    ScanPlan.Builder under =
        Scans.plan("sales", all, Map.of())
            .setRankKeys(true)
            .setZeros(true)
            .addAllAttributeFilters(FilterText.parse(name + " under " + path));
    Map<String, List<String>> found = new TreeMap<>();
    for (int range = 0; range < cluster.ranges(); range++) {
      for (KeyRow row : scan(cluster.owner(range), all, under).getGroups(0).getRowsList()) {
        ScanPlan.Builder lookup =
            Scans.plan("sales", all, Map.of())
                .setKind(ScanPlan.Kind.KIND_ATTRIBUTES)
                .addKeys(row.getKey())
                .addShown(name);
        found.put(
            row.getKey().toStringUtf8(),
            List.copyOf(
                scan(cluster.owner(range), all, lookup)
                    .getAttributedKeys(0)
                    .getAttributesOrThrow(name)
                    .getValuesList()));
      }
    }
    assertThat(found)
        .as("%s under %s", name, path)
        .isEqualTo(
            Maps.filterValues(
                values.column(name),
                list -> list.stream().anyMatch(value -> (value + "/").startsWith(path + "/"))));
  }

  private static ScanResponse scan(FlushingEngine owner, Interval time, ScanPlan.Builder plan) {
    return owner
        .deferred(engine -> Scans.of(engine).freeze(Batches.UID, time, plan))
        .run(RowSelection.newBuilder().setK(100).build(), any -> true);
  }
}
