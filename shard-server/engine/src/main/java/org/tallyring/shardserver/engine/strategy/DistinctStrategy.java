package org.tallyring.shardserver.engine.strategy;

import static com.google.common.base.Preconditions.checkArgument;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.proto.internal.v1.SnapshotStrategy.UserSketches;
import org.tallyring.proto.v1.Distinct;
import org.tallyring.query.scan.MetricCells;
import org.tallyring.query.scan.Users;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.slot.SlotCounts;

/** Estimated numbers of distinct users, in buckets. See {@link UserSketch}. */
record DistinctStrategy(int log2Registers) implements CellStrategy {

  static DistinctStrategy of(Distinct distinct) {
    return new DistinctStrategy(
        distinct.hasLog2Registers()
            ? distinct.getLog2Registers()
            : UserSketch.DEFAULT_LOG2_REGISTERS);
  }

  @Override
  public String name() {
    return "distinct";
  }

  @Override
  public @Nullable String violation() {
    return log2Registers >= UserSketch.MIN_LOG2_REGISTERS
            && log2Registers <= UserSketch.MAX_LOG2_REGISTERS
        ? null
        : Strategy.invalid(
            "distinct.log2_registers",
            Integer.toUnsignedString(log2Registers),
            UserSketch.MIN_LOG2_REGISTERS + ".." + UserSketch.MAX_LOG2_REGISTERS);
  }

  @Override
  public MetricCells.Kind kind() {
    return MetricCells.Kind.DISTINCT;
  }

  @Override
  public double standardError() {
    return UserSketch.standardError(log2Registers);
  }

  @Override
  public Cells cells(BucketCounts bucket) {
    return sketches(bucket);
  }

  private SlotSketches sketches(BucketCounts bucket) {
    return bucket.summary() instanceof SlotSketches held
        ? held
        : bucket.replaceWith(new SlotSketches(log2Registers));
  }

  @Override
  public boolean counts(RowBlock rows, int row) {
    return rows.addsUser(row);
  }

  @Override
  public int add(BucketCounts bucket, RowBlock rows, int from, int to) {
    SlotSketches sketches = sketches(bucket);
    for (int i = from; i < to; i++) {
      if (rows.addsUser(i)) {
        sketches.add(rows.slots[i], rows.user(i));
      }
    }
    return 0;
  }

  @Override
  public List<SlotCounts> parts(String metric, KeyTable keys, List<BucketCounts> buckets) {
    return buckets.size() > 1
        ? List.of(new Union(this, buckets))
        : CellStrategy.super.parts(metric, keys, buckets);
  }

  @Override
  public void restore(BucketState piece, BucketCounts bucket, Restore target) {
    UserSketches stored = checked(piece);
    SlotSketches sketches = sketches(bucket);
    for (int i = 0; i < stored.getSlotsCount(); i++) {
      sketches.restore(target.checkedSlot(stored.getSlots(i)), stored.getSketches(i));
    }
  }

  @Override
  public void clearCounts(BucketState.Builder piece) {
    piece.getUsersBuilder().clearSlots().clearSketches();
  }

  @Override
  public void split(BucketState piece, Split targets) {
    UserSketches stored = checked(piece);
    for (int i = 0; i < stored.getSlotsCount(); i++) {
      int slot = stored.getSlots(i);
      targets
          .piece(targets.rangeOf(slot))
          .getUsersBuilder()
          .addSlots(targets.newSlot(slot))
          .addSketches(stored.getSketches(i));
    }
  }

  private static UserSketches checked(BucketState piece) {
    UserSketches stored = piece.getUsers();
    checkArgument(
        stored.getSketchesCount() == stored.getSlotsCount(),
        "the snapshot's sketches are incomplete");
    return stored;
  }

  /** The counts over several buckets. Reading one count unions a sketch from each bucket. */
  private record Union(DistinctStrategy strategy, List<BucketCounts> buckets)
      implements SlotCounts {

    @Override
    public long get(int slot) {
      List<Users> sketches = new ArrayList<>(buckets.size());
      for (BucketCounts bucket : buckets) {
        SlotSketches head = strategy.sketches(bucket);
        List<Layer> layers = bucket.exact().layers();
        Users sketch = head.users(slot);
        if (sketch != null) {
          sketches.add(sketch);
        } else if (!layers.isEmpty()) {
          bucket
              .exact()
              .reads()
              .sketch(layers, slot)
              .ifPresent(cell -> sketches.add(head.users(cell)));
        }
      }
      return UserSketch.users(strategy.log2Registers, sketches);
    }

    @Override
    public int forEach(long lowest, Consumer consumer) {
      TreeSet<Integer> slots = new TreeSet<>();
      buckets.forEach(bucket -> bucket.counts().forEachRising((slot, users) -> slots.add(slot)));
      int lower = 0;
      for (int slot : slots) {
        long users = get(slot);
        if (users >= lowest) {
          consumer.accept(slot, users);
        } else {
          lower++;
        }
      }
      return lower;
    }
  }
}
