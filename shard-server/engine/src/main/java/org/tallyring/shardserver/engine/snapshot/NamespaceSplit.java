package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.require;

import com.google.protobuf.ByteString;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotBucket;
import org.tallyring.proto.internal.v1.SnapshotEventIds;
import org.tallyring.proto.internal.v1.SnapshotKeys;
import org.tallyring.proto.internal.v1.SnapshotLabelledCells;
import org.tallyring.proto.internal.v1.SnapshotNamespace;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.internal.v1.SnapshotSourcePosition;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Redistributes a namespace's snapshot over the ranges of the restore target. The snapshot has one
 * part per original range. A different range count or namespace name changes the range of a key.
 *
 * <p>Counts follow their keys. Range-wide sums (revisions, late increments, hits) go to one range,
 * {@link #home}, which preserves the totals over all ranges. Range-wide bounds (the watermark,
 * retention cutoffs, errors) go to every range, because any range may receive an affected key.
 *
 * <p>Slots are numbered consecutively across all parts, so each range's pieces are self-contained.
 * Not thread-safe. The input is untrusted, and invalid pieces are rejected.
 */
public final class NamespaceSplit {

  /** Receives the redistributed pieces. */
  @FunctionalInterface
  public interface Sink {
    /** Receives the next piece of a range. */
    void accept(int rangeId, SnapshotPiece piece);
  }

  private final String name;
  private final RangeTable table;
  private final KeyHash hash;
  private final Sink sink;

  /** The number of keys assigned to each range so far. */
  private final int[] keyCounts;

  /** All metrics seen so far, in the order that every target range uses. */
  private final Set<String> metrics = new LinkedHashSet<>();

  // The state of the current part.
  private int parts;
  private int part;
  private String partName = "";
  private boolean begun;
  private int home;
  private int[] metricIndexes = {};
  private SlotTargets targets = new SlotTargets();
  private LabelSetConversion labelSets = new LabelSetConversion();

  /** Without labels, the conversion need not hold the keys. */
  private boolean hasLabels;

  private record Bucket(int metric, int window, long startMillis) {}

  /** The bucket of the last piece, so that each bucket's revision is emitted once. */
  private @Nullable Bucket lastBucket;

  /**
   * Creates a split.
   *
   * @param namespace the name of the restored namespace
   * @param table the ranges of the target cluster
   */
  public NamespaceSplit(String namespace, RangeTable table, Sink sink) {
    this.name = namespace;
    this.table = table;
    this.hash = new KeyHash(namespace);
    this.sink = sink;
    this.keyCounts = new int[table.rangeCount()];
  }

  /** The number of keys redistributed so far. */
  public long keys() {
    long keys = 0;
    for (int count : keyCounts) {
      keys += count;
    }
    return keys;
  }

  /**
   * Begins the next part.
   *
   * @param part the id of the original range
   * @param parts the number of original ranges
   */
  public void begin(int part, int parts) {
    this.part = part;
    this.parts = parts;
    begun = false;
    home = part % table.rangeCount();
    targets = new SlotTargets();
    lastBucket = null;
    labelSets = new LabelSetConversion();
  }

  /**
   * Redistributes a chunk of the current part.
   *
   * @throws IllegalArgumentException if it is corrupt
   */
  public void add(byte[] chunk) {
    SnapshotPieces.read(chunk, this::add);
  }

  private void add(SnapshotPiece piece) {
    require(begun != piece.hasNamespace(), "the snapshot's part does not begin with a namespace");
    switch (piece.getContentCase()) {
      case NAMESPACE -> addHead(piece.getNamespace());
      case KEYS -> addKeys(piece.getKeys());
      case ATTRIBUTE -> AttributePieces.split(piece.getAttribute(), targets, table, home, sink);
      case ATTRIBUTE_VERSIONS ->
          AttributePieces.split(piece.getAttributeVersions(), targets, table, sink);
      case EVENT_IDS -> addEventIds(piece.getEventIds());
      case SOURCES -> new SourceSplit(name, table, sink).add(piece.getSources(), origin());
      case BUCKET -> addBucket(piece.getBucket());
      case STRATEGY -> {
        int metric = metricIndex(piece.getStrategy().getMetricIndex());
        // Hits have no bucket. The default window number distinguishes them from all real buckets.
        boolean first =
            !piece.getStrategy().hasMetric()
                && startsBucket(
                    metric,
                    piece.getStrategy().getBucket().getWindow(),
                    piece.getStrategy().getBucket().getStartMillis());
        new StrategySplit(targets, home, table, hash, sink).add(piece.getStrategy(), metric, first);
      }
      case LABEL_SETS ->
          labelSets.addSets(
              piece.getLabelSets(), metricIndex(piece.getLabelSets().getMetricIndex()));
      case LABELLED_BUCKET ->
          labelSets.convert(
              piece.getLabelledBucket(),
              metricIndex(piece.getLabelledBucket().getMetricIndex()),
              this::addCells);
      case LABELLED_CELLS -> addCells(piece.getLabelledCells());
      default ->
          throw new IllegalArgumentException(
              "the snapshot has a piece that belongs to no namespace: " + piece.getContentCase());
    }
  }

  private void addCells(SnapshotLabelledCells piece) {
    new LabelSplit(targets, sink).add(piece, metricIndex(piece.getMetricIndex()));
  }

  private void addHead(SnapshotNamespace head) {
    NamespaceMerge.checkColumns(head);
    begun = true;
    partName = head.getName();
    hasLabels =
        head.getDefinition().getMetricsList().stream().anyMatch(each -> each.getLabelsCount() > 0);
    metrics.addAll(head.getMetricsList());
    List<String> ordered = List.copyOf(metrics);
    metricIndexes = head.getMetricsList().stream().mapToInt(ordered::indexOf).toArray();
    SnapshotNamespace.Builder bounds =
        SnapshotNamespace.newBuilder()
            .setWatermarkMillis(head.getWatermarkMillis())
            .setUnconfirmedMillis(head.getUnconfirmedMillis())
            .setNextValueOrder(head.getNextValueOrder())
            .addAllKeptFromMillis(head.getKeptFromMillisList())
            .addAllMetrics(ordered);
    SnapshotNamespace.Builder sums = bounds.clone();
    for (String metric : ordered) {
      int index = head.getMetricsList().indexOf(metric);
      bounds.addLateCorrections(0).addLateIncrements(0).addBeyondRetention(0);
      sums.addLateCorrections(index < 0 ? 0 : head.getLateCorrections(index))
          .addLateIncrements(index < 0 ? 0 : head.getLateIncrements(index))
          .addBeyondRetention(index < 0 ? 0 : head.getBeyondRetention(index));
    }
    for (int range = 0; range < table.rangeCount(); range++) {
      sink.accept(
          range, SnapshotPiece.newBuilder().setNamespace(range == home ? sums : bounds).build());
    }
  }

  /** Identifies the original range of the current part. */
  private SnapshotSourcePosition origin() {
    return SnapshotSourcePosition.newBuilder()
        .setRangeCount(parts)
        .setRangeId(part)
        .setNamespace(partName)
        .build();
  }

  private void addKeys(SnapshotKeys piece) {
    KeyPieces.checkColumns(piece);
    byte[] bytes = piece.getKeys().toByteArray();
    ByRange<SnapshotKeys.Builder> keys = new ByRange<>(table, SnapshotKeys::newBuilder);
    ByRange<ByteString.Output> buffers = new ByRange<>(table, ByteString::newOutput);
    int start = 0;
    for (int i = 0; i < piece.getKeyLengthsCount(); i++) {
      int length = piece.getKeyLengths(i);
      require(length >= 0 && length <= bytes.length - start, "the snapshot's keys are truncated");
      if (hasLabels) {
        labelSets.addKey(bytes, start, length);
      }
      if (length == 0) {
        targets.addFree();
        continue;
      }
      int range = table.rangeOf(hash.hash(bytes, start, length));
      targets.add(range, keyCounts[range]++);
      keys.of(range).addKeyLengths(length);
      if (piece.getLastDaysCount() > 0) {
        keys.of(range).addLastDays(piece.getLastDays(i));
      }
      buffers.of(range).write(bytes, start, length);
      start += length;
    }
    require(start == bytes.length, "the snapshot's keys are truncated");
    keys.forEach((range, built) ->
        sink.accept(
            range,
            SnapshotPiece.newBuilder()
                .setKeys(built.setKeys(buffers.of(range).toByteString()))
                .build()));
  }

  private void addEventIds(SnapshotEventIds piece) {
    int count = piece.getSlotsCount();
    require(
        piece.getIdLengthsCount() == count
            && piece.getPayloadsCount() == count
            && piece.getAcceptedAtCount() == count,
        "the snapshot's event ids are incomplete");
    // A part has only unexpired ids, so its expiry tick is omitted. After a wrong clock or a
    // discard, that tick would expire the valid ids of all other parts.
    ByRange<SnapshotEventIds.Builder> ids = new ByRange<>(table, SnapshotEventIds::newBuilder);
    ByRange<ByteString.Output> buffers = new ByRange<>(table, ByteString::newOutput);
    byte[] bytes = piece.getIds().toByteArray();
    int start = 0;
    for (int i = 0; i < count; i++) {
      int length = piece.getIdLengths(i);
      require(length >= 0 && length <= bytes.length - start, "the snapshot's ids are truncated");
      int slot = piece.getSlots(i);
      if (targets.isFree(slot)) {
        // Storage format 3 could free the slot of an expired key before its ids had expired.
        start += length;
        continue;
      }
      // A keyless id could belong to any range.
      boolean keyless = slot == EventIds.KEYLESS;
      int first = keyless ? 0 : targets.range(slot);
      int last = keyless ? table.rangeCount() - 1 : first;
      for (int range = first; range <= last; range++) {
        ids.of(range)
            .addIdLengths(length)
            .addSlots(keyless ? slot : targets.slot(slot))
            .addPayloads(piece.getPayloads(i))
            .addAcceptedAt(piece.getAcceptedAt(i));
        buffers.of(range).write(bytes, start, length);
      }
      start += length;
    }
    require(start == bytes.length, "the snapshot's ids are truncated");
    ids.forEach((range, built) ->
        sink.accept(
            range,
            SnapshotPiece.newBuilder()
                .setEventIds(built.setIds(buffers.of(range).toByteString()))
                .build()));
  }

  private void addBucket(SnapshotBucket piece) {
    int count = piece.getSlotsCount();
    require(piece.getCountsCount() == count, "the snapshot's counts are incomplete");
    ValuePieces.check(count, piece.getTimeOffsetsMillisCount(), piece.getOrdersCount());
    int metric = metricIndex(piece.getMetricIndex());
    ByRange<SnapshotBucket.Builder> buckets =
        new ByRange<>(
            table,
            () ->
                SnapshotBucket.newBuilder()
                    .setMetricIndex(metric)
                    .setWindow(piece.getWindow())
                    .setStartMillis(piece.getStartMillis()));
    if (startsBucket(metric, piece.getWindow(), piece.getStartMillis())) {
      buckets.of(home).setRevision(piece.getRevision());
    }
    for (int i = 0; i < count; i++) {
      int slot = piece.getSlots(i);
      SnapshotBucket.Builder target =
          buckets
              .of(targets.range(slot))
              .addSlots(targets.slot(slot))
              .addCounts(piece.getCounts(i));
      if (piece.getOrdersCount() > 0) {
        target.addTimeOffsetsMillis(piece.getTimeOffsetsMillis(i)).addOrders(piece.getOrders(i));
      }
    }
    buckets.forEach(
        (range, built) -> sink.accept(range, SnapshotPiece.newBuilder().setBucket(built).build()));
  }

  /** Whether a piece starts a new bucket. A bucket may span several pieces. */
  private boolean startsBucket(int metric, int window, long startMillis) {
    Bucket bucket = new Bucket(metric, window, startMillis);
    boolean first = !bucket.equals(lastBucket);
    lastBucket = bucket;
    return first;
  }

  private int metricIndex(int indexInPart) {
    require(
        indexInPart >= 0 && indexInPart < metricIndexes.length,
        "the snapshot has counts of an unknown metric");
    return metricIndexes[indexInPart];
  }
}
