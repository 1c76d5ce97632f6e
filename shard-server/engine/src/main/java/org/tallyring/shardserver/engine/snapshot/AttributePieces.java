package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.require;

import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.tallyring.proto.internal.v1.SnapshotAttribute;
import org.tallyring.proto.internal.v1.SnapshotAttributeVersions;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.query.scan.AttributeColumn;
import org.tallyring.shardserver.engine.attribute.FrozenAttribute;
import org.tallyring.shardserver.engine.attribute.KeyAttributes;
import org.tallyring.shardserver.engine.attribute.ValueBytes;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.topology.name.NameRules;
import org.tallyring.topology.range.RangeTable;

/**
 * Writes the attributes of a namespace as snapshot pieces, reads them, and divides them by range.
 */
final class AttributePieces {
  /** Upper bounds of the encoded size of a slot, of a version, and of a value without its bytes. */
  private static final int SLOT_BYTES = 5;

  private static final int VERSION_BYTES = 9;
  private static final int VALUE_BYTES = 9;

  private AttributePieces() {}

  /** Writes the attributes of the slots below {@code slots}. */
  static void write(
      KeyAttributes.Frozen attributes,
      int slots,
      int maxContentBytes,
      Consumer<SnapshotPiece> pieces) {
    attributes
        .byName()
        .forEach((name, column) -> write(name, column, slots, maxContentBytes, pieces));
    IntToLongFunction versions = attributes.versions();
    Iterators.partition(
            IntStream.range(0, slots).filter(slot -> versions.applyAsLong(slot) != 0).iterator(),
            maxContentBytes / (SLOT_BYTES + VERSION_BYTES))
        .forEachRemaining(part -> {
          SnapshotAttributeVersions.Builder piece = SnapshotAttributeVersions.newBuilder();
          part.forEach(slot -> piece.addSlots(slot).addVersions(versions.applyAsLong(slot)));
          pieces.accept(SnapshotPiece.newBuilder().setAttributeVersions(piece).build());
        });
  }

  /** Values are written in the order of their first slots, because ids depend on the history. */
  private static void write(
      String name,
      FrozenAttribute column,
      int slots,
      int maxContentBytes,
      Consumer<SnapshotPiece> pieces) {
    int[] first = new int[column.idLimit()];
    int[] next = new int[slots];
    Arrays.fill(first, -1);
    for (int slot = slots - 1; slot >= 0; slot--) {
      next[slot] = first[column.idOf(slot)];
      first[column.idOf(slot)] = slot;
    }
    SnapshotAttribute.Builder piece =
        SnapshotAttribute.newBuilder().setName(name).setRevision(column.revision());
    int room = maxContentBytes - name.length();
    for (int start = 0; start < slots; start++) {
      int id = column.idOf(start);
      for (int slot = id != AttributeColumn.NO_VALUE && first[id] == start ? start : -1;
          slot >= 0; ) {
        byte[] value = column.bytes(id);
        if (room < value.length + VALUE_BYTES + SLOT_BYTES && piece.getValuesCount() > 0) {
          pieces.accept(SnapshotPiece.newBuilder().setAttribute(piece).build());
          piece = SnapshotAttribute.newBuilder().setName(name);
          room = maxContentBytes - name.length();
        }
        room -= value.length + VALUE_BYTES;
        int before = piece.getSlotsCount();
        do {
          piece.addSlots(slot);
          room -= SLOT_BYTES;
          slot = next[slot];
        } while (slot >= 0 && room >= SLOT_BYTES);
        piece
            .addValues(UnsafeByteOperations.unsafeWrap(value))
            .addSlotCounts(piece.getSlotsCount() - before);
      }
    }
    pieces.accept(SnapshotPiece.newBuilder().setAttribute(piece).build());
  }

  /**
   * Adds a piece to a namespace.
   *
   * @throws IllegalArgumentException if it is corrupt
   */
  static void read(NamespaceCounts namespace, SnapshotAttribute piece) {
    KeyAttributes attributes = namespace.attributesForWriting();
    attributes.restoreRevision(piece.getName(), piece.getRevision());
    forEachValue(
        piece,
        (value, slots) -> {
          byte[] bytes = value.toByteArray();
          slots.forEach(slot -> attributes.set(piece.getName(), liveSlot(namespace, slot), bytes));
        });
  }

  static void read(NamespaceCounts namespace, SnapshotAttributeVersions piece) {
    check(piece);
    for (int i = 0; i < piece.getSlotsCount(); i++) {
      namespace
          .attributesForWriting()
          .setVersion(liveSlot(namespace, piece.getSlots(i)), piece.getVersions(i));
    }
  }

  private static int liveSlot(NamespaceCounts namespace, int slot) {
    require(
        slot >= 0 && slot < namespace.keys().size() && namespace.keys().isLive(slot),
        "the snapshot has attributes of an unknown key");
    return slot;
  }

  /** Sends each key's values to its range, and the revision to the range {@code home}. */
  static void split(
      SnapshotAttribute piece,
      SlotTargets targets,
      RangeTable table,
      int home,
      NamespaceSplit.Sink sink) {
    ByRange<SnapshotAttribute.Builder> parts =
        new ByRange<>(table, () -> SnapshotAttribute.newBuilder().setName(piece.getName()));
    parts.of(home).setRevision(piece.getRevision());
    forEachValue(
        piece,
        (value, slots) ->
            slots.stream()
                .collect(Collectors.groupingBy(targets::range))
                .forEach((range, own) -> {
                  SnapshotAttribute.Builder part =
                      parts.of(range).addValues(value).addSlotCounts(own.size());
                  own.forEach(slot -> part.addSlots(targets.slot(slot)));
                }));
    parts.forEach(
        (range, part) -> sink.accept(range, SnapshotPiece.newBuilder().setAttribute(part).build()));
  }

  static void split(
      SnapshotAttributeVersions piece,
      SlotTargets targets,
      RangeTable table,
      NamespaceSplit.Sink sink) {
    check(piece);
    ByRange<SnapshotAttributeVersions.Builder> parts =
        new ByRange<>(table, SnapshotAttributeVersions::newBuilder);
    for (int i = 0; i < piece.getSlotsCount(); i++) {
      int slot = piece.getSlots(i);
      parts.of(targets.range(slot)).addSlots(targets.slot(slot)).addVersions(piece.getVersions(i));
    }
    parts.forEach((range, part) ->
        sink.accept(range, SnapshotPiece.newBuilder().setAttributeVersions(part).build()));
  }

  private static void check(SnapshotAttributeVersions piece) {
    require(
        piece.getVersionsCount() == piece.getSlotsCount(),
        "the snapshot's versions are incomplete");
  }

  private static void forEachValue(
      SnapshotAttribute piece, BiConsumer<ByteString, List<Integer>> visitor) {
    require(
        NameRules.violation("name", piece.getName()) == null,
        "the snapshot has an invalid attribute");
    String incomplete = "the snapshot's attributes are incomplete";
    require(piece.getSlotCountsCount() == piece.getValuesCount(), incomplete);
    int start = 0;
    for (int i = 0; i < piece.getValuesCount(); i++) {
      int count = piece.getSlotCounts(i);
      require(count > 0 && count <= piece.getSlotsCount() - start, incomplete);
      require(
          ValueBytes.isValid(piece.getValues(i).toByteArray()),
          "the snapshot has an invalid value of an attribute");
      visitor.accept(piece.getValues(i), piece.getSlotsList().subList(start, start + count));
      start += count;
    }
    require(start == piece.getSlotsCount(), incomplete);
  }
}
