package org.tallyring.shardserver.engine.strategy;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import java.util.function.IntConsumer;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.proto.internal.v1.SnapshotStrategy.UserSketches;
import org.tallyring.query.scan.Users;
import org.tallyring.shardserver.engine.key.FreezableTree;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.layer.SketchCell;
import org.tallyring.shardserver.engine.slot.CountQuality;

/**
 * The sketches of one bucket's head, by slot. Most have a few users, so those are only their
 * {@linkplain PackedUsers coupons}, at 8 bytes each.
 */
final class SlotSketches implements CellStrategy.Cells {

  /** The maximum encoded size of a slot and a sketch's length. */
  private static final int SKETCH_BYTES = 5 + 5;

  private static final int OBJECT_BYTES = 104;
  private static final int ARRAY_BYTES = 16;
  private static final int PAGE_BITS = 6;
  private static final long[] EMPTY_PAGE = {};

  /** The coupons of a slot that is in {@link #large}. */
  private static final int[] IS_LARGE = {0};

  /** Precedes coupons in a snapshot. A serialized sketch starts with its header length instead. */
  private static final ByteString COUPONS = ByteString.copyFrom(new byte[] {0});

  private final int log2Registers;

  /** Immutable arrays, sorted by slot. An entry has a slot in its high half and a coupon below. */
  private final FreezableTree<long[]> pages;

  private final FreezableTree<UserSketch> large;
  private int size;
  private long contentBytes;
  private boolean encodesCoupons;

  SlotSketches(int log2Registers) {
    this.log2Registers = log2Registers;
    pages = new FreezableTree<>(long[]::clone);
    large = new FreezableTree<>(UserSketch::copy);
  }

  private SlotSketches(SlotSketches other) {
    log2Registers = other.log2Registers;
    pages = other.pages.frozen();
    large = other.large.frozen();
    size = other.size;
    contentBytes = other.contentBytes;
  }

  @Override
  public SlotSketches frozen() {
    return new SlotSketches(this);
  }

  @Override
  public SlotSketches emptied() {
    return new SlotSketches(log2Registers);
  }

  /** Serialized, a small sketch takes five times its heap, and a snapshot is held in memory. */
  @Override
  public SlotSketches compactCodec() {
    SlotSketches codec = emptied();
    codec.encodesCoupons = true;
    return codec;
  }

  @Override
  public CountQuality quality(CountQuality inherited) {
    return inherited.or(CountQuality.withStandardError(UserSketch.standardError(log2Registers)));
  }

  void add(int slot, byte[] user) {
    if (large.get(slot) == null) {
      int[] coupons = coupons(slot);
      int coupon = PackedUsers.couponOf(user);
      if (Ints.contains(coupons, coupon)) {
        return;
      }
      if (coupons.length < PackedUsers.MAX_COUPONS) {
        set(slot, Ints.concat(coupons, new int[] {coupon}));
        return;
      }
      setLarge(slot, PackedUsers.ofCoupons(log2Registers, coupons).serialized());
    }
    UserSketch sketch = large.forWriting(slot, () -> new UserSketch(log2Registers));
    contentBytes -= sketch.bytes();
    sketch.add(user);
    contentBytes += sketch.bytes();
  }

  private long[] pageOf(int slot) {
    return Objects.requireNonNullElse(pages.get(slot >>> PAGE_BITS), EMPTY_PAGE);
  }

  /** The index of a page's first entry whose slot is not below one. */
  private static int startOf(long[] page, int slot) {
    int found = Arrays.binarySearch(page, (long) slot << Integer.SIZE);
    return found < 0 ? ~found : found;
  }

  private int[] coupons(int slot) {
    long[] page = pageOf(slot);
    int start = startOf(page, slot);
    int[] coupons = new int[startOf(page, slot + 1) - start];
    for (int i = 0; i < coupons.length; i++) {
      coupons[i] = (int) page[start + i];
    }
    return coupons;
  }

  /** Replaces a slot's sketch with coupons, or removes it if there are none. */
  private void set(int slot, int[] coupons) {
    long[] old = pageOf(slot);
    int start = startOf(old, slot);
    int end = startOf(old, slot + 1);
    long[] page = Arrays.copyOf(old, old.length - (end - start) + coupons.length);
    System.arraycopy(old, end, page, start + coupons.length, old.length - end);
    for (int i = 0; i < coupons.length; i++) {
      page[start + i] = (long) slot << Integer.SIZE | Integer.toUnsignedLong(coupons[i]);
    }
    pages.put(slot >>> PAGE_BITS, page);
    size += Integer.signum(coupons.length) - Integer.signum(end - start);
    UserSketch replaced = large.get(slot);
    contentBytes +=
        (long) Long.BYTES * (page.length - old.length) - (replaced == null ? 0 : replaced.bytes());
    large.remove(slot);
  }

  private void setLarge(int slot, ByteString serialized) {
    UserSketch sketch = UserSketch.fromBytes(serialized);
    set(slot, IS_LARGE);
    large.put(slot, sketch);
    contentBytes += sketch.bytes();
  }

  @Override
  public void put(int slot, SketchCell cell) {
    PackedUsers users = users(cell);
    if (users.isList()) {
      set(slot, users.coupons());
    } else {
      setLarge(slot, users.serialized());
    }
  }

  @Override
  public void restore(int slot, ByteString cell) {
    if (!cell.startsWith(COUPONS)) {
      put(slot, cellOf(PackedUsers.of(log2Registers, cell)));
      return;
    }
    PackedUsers list = new PackedUsers(log2Registers, cell.substring(1));
    int[] coupons = list.coupons();
    checkArgument(
        list.isList()
            && cell.size() % Integer.BYTES == 1
            && coupons.length > 0
            && !Ints.contains(coupons, 0),
        "the snapshot has a malformed sketch");
    set(slot, coupons);
  }

  @Override
  public ByteString encode(SketchCell cell) {
    PackedUsers users = users(cell);
    return encodesCoupons && users.isList() ? COUPONS.concat(users.bytes()) : users.serialized();
  }

  private static SketchCell cellOf(PackedUsers users) {
    return new SketchCell(1, users.bytes());
  }

  @Override
  public PackedUsers users(SketchCell cell) {
    return new PackedUsers(log2Registers, cell.bytes());
  }

  @Override
  public @Nullable Users users(int slot) {
    UserSketch sketch = large.get(slot);
    return sketch != null || coupons(slot).length == 0 ? sketch : packed(slot);
  }

  private PackedUsers packed(int slot) {
    UserSketch sketch = large.get(slot);
    return sketch == null
        ? PackedUsers.ofCoupons(log2Registers, coupons(slot))
        : PackedUsers.of(log2Registers, sketch.toBytes());
  }

  @Override
  public long estimate(SketchCell cell) {
    return users(cell).users();
  }

  @Override
  public void forEachSlot(IntConsumer consumer) {
    forEachRising((slot, users) -> consumer.accept(slot));
  }

  @Override
  public void forEachCell(ObjIntConsumer<Supplier<SketchCell>> consumer) {
    forEachSlot(slot -> consumer.accept(() -> cellOf(packed(slot)), slot));
  }

  @Override
  public void write(
      CellCursor cells, BucketState.Builder state, int maxContentBytes, Runnable emit) {
    UserSketches.Builder piece = state.getUsersBuilder().setLog2Registers(log2Registers);
    int pieceBytes = 0;
    while (cells.next()) {
      ByteString bytes = encode(cells.sketch());
      int needed = bytes.size() + SKETCH_BYTES;
      if (pieceBytes + needed > maxContentBytes && pieceBytes > 0) {
        emit.run();
        piece.clearSlots().clearSketches();
        pieceBytes = 0;
      }
      piece.addSlots(cells.slot()).addSketches(bytes);
      pieceBytes += needed;
    }
    emit.run();
  }

  @Override
  public void remove(BitSet slots, int[] listed) {
    IntStream.Builder present = IntStream.builder();
    if (listed.length > size) {
      forEachSlot(present);
    } else {
      Arrays.stream(listed).filter(slot -> coupons(slot).length > 0).forEach(present);
    }
    present.build().filter(slots::get).forEach(slot -> set(slot, new int[0]));
  }

  @Override
  public long get(int slot) {
    UserSketch sketch = large.get(slot);
    return sketch == null ? coupons(slot).length : sketch.users();
  }

  @Override
  public int forEach(long lowest, Consumer consumer) {
    int[] lower = new int[1];
    pages.forEach((index, page) -> {
      int end = 0;
      while (end < page.length) {
        int start = end;
        int slot = (int) (page[start] >>> Integer.SIZE);
        while (end < page.length && page[end] >>> Integer.SIZE == slot) {
          end++;
        }
        long users = (int) page[start] == IS_LARGE[0] ? get(slot) : end - start;
        if (users >= lowest) {
          consumer.accept(slot, users);
        } else {
          lower[0]++;
        }
      }
    });
    return lower[0];
  }

  /** Every sketch has at least one user, so none has a count of 0. */
  @Override
  public int size() {
    return size;
  }

  @Override
  public long bytes() {
    return OBJECT_BYTES
        + pages.bytes()
        + (long) pages.size() * ARRAY_BYTES
        + large.bytes()
        + contentBytes;
  }
}
