package org.tallyring.shardserver.engine.strategy;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.proto.internal.v1.SnapshotStrategy.UserSketches;
import org.tallyring.proto.v1.Distinct;
import org.tallyring.query.scan.MetricCells;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.CountQuality;
import org.tallyring.shardserver.engine.counts.SlotCounts;
import org.tallyring.shardserver.engine.key.FreezableTree;
import org.tallyring.shardserver.engine.key.KeyTable;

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

  private Sketches sketches(BucketCounts bucket) {
    return bucket.summary() instanceof Sketches held
        ? held
        : bucket.replaceWith(new Sketches(log2Registers));
  }

  @Override
  public boolean counts(RowBlock rows, int row) {
    return rows.addsUser(row);
  }

  @Override
  public int add(BucketCounts bucket, RowBlock rows, int from, int to) {
    sketches(bucket).add(rows, from, to);
    return 0;
  }

  @Override
  public List<SlotCounts> parts(String metric, KeyTable keys, List<BucketCounts> buckets) {
    return buckets.size() > 1
        ? List.of(new Union(log2Registers, buckets.stream().map(this::sketches).toList()))
        : CellStrategy.super.parts(metric, keys, buckets);
  }

  @Override
  public void restore(BucketState piece, BucketCounts bucket, Restore target) {
    UserSketches stored = checked(piece);
    Sketches sketches = sketches(bucket);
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

  /** One sketch per slot. They are not additive across buckets; see {@link Union}. */
  private static final class Sketches implements Cells {

    /** The maximum encoded size of a slot and a sketch's length. */
    private static final int SKETCH_BYTES = 5 + 5;

    private final int log2Registers;
    private final FreezableTree<UserSketch> sketches;
    private long sketchBytes;

    Sketches(int log2Registers) {
      this.log2Registers = log2Registers;
      this.sketches = new FreezableTree<>(UserSketch::copy);
    }

    private Sketches(Sketches other) {
      log2Registers = other.log2Registers;
      sketches = other.sketches.frozen();
      sketchBytes = other.sketchBytes;
    }

    @Override
    public Sketches frozen() {
      return new Sketches(this);
    }

    @Override
    public CountQuality quality(CountQuality inherited) {
      return inherited.or(CountQuality.withStandardError(UserSketch.standardError(log2Registers)));
    }

    /** Adds the users of rows, skipping corrections and rows without a user. */
    void add(RowBlock rows, int from, int to) {
      for (int i = from; i < to; i++) {
        if (rows.addsUser(i)) {
          UserSketch sketch = sketches.get(rows.slots[i]);
          sketchBytes -= sketch == null ? 0 : sketch.bytes();
          sketch = sketches.forWriting(rows.slots[i], () -> new UserSketch(log2Registers));
          sketch.add(rows.user(i));
          sketchBytes += sketch.bytes();
        }
      }
    }

    @Override
    public void forEachSlot(IntConsumer consumer) {
      sketches.forEach((slot, sketch) -> consumer.accept(slot));
    }

    @Override
    public void visit(int slot, int key, int combination, MetricCells.Visitor visitor) {
      UserSketch sketch = sketches.get(slot);
      if (sketch != null) {
        visitor.users(key, combination, sketch);
      }
    }

    @Override
    public ByteString encode(int slot) {
      return Objects.requireNonNull(sketches.get(slot)).toBytes();
    }

    @Override
    public void write(BucketState.Builder state, int maxContentBytes, Runnable emit) {
      UserSketches.Builder piece = state.getUsersBuilder().setLog2Registers(log2Registers);
      int[] contentBytes = new int[1];
      sketches.forEach(
          (slot, sketch) -> {
            ByteString bytes = sketch.toBytes();
            int needed = bytes.size() + SKETCH_BYTES;
            if (contentBytes[0] + needed > maxContentBytes && contentBytes[0] > 0) {
              emit.run();
              piece.clearSlots().clearSketches();
              contentBytes[0] = 0;
            }
            piece.addSlots(slot).addSketches(bytes);
            contentBytes[0] += needed;
          });
      emit.run();
    }

    @Override
    public void restore(int slot, ByteString cell) {
      UserSketch sketch = UserSketch.fromBytes(cell);
      UserSketch before = sketches.get(slot);
      sketchBytes += sketch.bytes() - (before == null ? 0 : before.bytes());
      sketches.put(slot, sketch);
    }

    @Override
    public void remove(BitSet slots, int[] listed) {
      IntStream.Builder present = IntStream.builder();
      if (listed.length > sketches.size()) {
        forEachSlot(present);
      } else {
        Arrays.stream(listed).forEach(present);
      }
      for (int slot : present.build().filter(slots::get).toArray()) {
        UserSketch sketch = sketches.get(slot);
        sketchBytes -= sketch == null ? 0 : sketch.bytes();
        sketches.remove(slot);
      }
    }

    @Override
    public long get(int slot) {
      UserSketch sketch = sketches.get(slot);
      return sketch == null ? 0 : sketch.users();
    }

    @Override
    public int forEach(long lowest, Consumer consumer) {
      int[] lower = new int[1];
      sketches.forEach(
          (slot, sketch) -> {
            long users = sketch.users();
            if (users >= lowest) {
              consumer.accept(slot, users);
            } else {
              lower[0]++;
            }
          });
      return lower[0];
    }

    /** Every sketch has at least one user, so none has a count of 0. */
    @Override
    public int size() {
      return sketches.size();
    }

    @Override
    public long bytes() {
      return sketches.bytes() + sketchBytes;
    }
  }

  /** The counts over several buckets. Reading one count unions a sketch from each bucket. */
  private record Union(int log2Registers, List<Sketches> buckets) implements SlotCounts {

    @Override
    public long get(int slot) {
      List<UserSketch> sketches = new ArrayList<>(buckets.size());
      for (Sketches bucket : buckets) {
        UserSketch sketch = bucket.sketches.get(slot);
        if (sketch != null) {
          sketches.add(sketch);
        }
      }
      return UserSketch.users(log2Registers, sketches);
    }

    @Override
    public int forEach(long lowest, Consumer consumer) {
      TreeSet<Integer> slots = new TreeSet<>();
      buckets.forEach(bucket -> bucket.forEachSlot(slots::add));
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

    /** Returns 0: the sketches belong to the buckets. */
    @Override
    public long bytes() {
      return 0;
    }
  }
}
