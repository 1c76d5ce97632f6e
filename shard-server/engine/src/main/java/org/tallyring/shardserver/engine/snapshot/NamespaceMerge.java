package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.require;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import org.tallyring.proto.internal.v1.SnapshotBucket;
import org.tallyring.proto.internal.v1.SnapshotEventIds;
import org.tallyring.proto.internal.v1.SnapshotLabelledCells;
import org.tallyring.proto.internal.v1.SnapshotNamespace;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.RetentionCutoffs;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.deduplication.EventId;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.WindowLevel;

/**
 * Assembles a namespace from the pieces that {@link NamespaceSplit} produced from several ranges'
 * snapshots.
 *
 * <p>Each key belongs to one range, so counts are copied unchanged. Range-wide state is merged
 * conservatively, so that it holds for all keys: the highest watermark, the latest retention
 * cutoffs, the latest times since which counts are complete, and the largest errors.
 *
 * <p>Pieces are untrusted. The namespace must not be used after an exception.
 */
public final class NamespaceMerge {

  private static final long DAY_MILLIS = 24 * 3_600_000L;

  private final NamespaceCounts namespace;
  private final long ttlStartMillis;
  private long absoluteSum;

  NamespaceMerge(NamespaceCounts namespace, long ttlStartMillis) {
    this.namespace = namespace;
    this.ttlStartMillis = ttlStartMillis;
  }

  /** Adds encoded pieces to a namespace and returns the sum of their absolute counts. */
  public static long merge(NamespaceCounts namespace, ByteString pieces, EngineState state) {
    NamespaceMerge merge = new NamespaceMerge(namespace, state.ttlStartMillis());
    int[] added = {0};
    SnapshotPieces.read(
        pieces,
        piece -> {
          merge.add(piece);
          if (++added[0] % MetricBuckets.BUCKETS_PER_PAGING == 0) {
            state.head.archive(namespace);
          }
        });
    state.head.archive(namespace);
    return merge.absoluteSum();
  }

  /** An upper bound of the growth of any count, including the count of a span. */
  long absoluteSum() {
    return absoluteSum;
  }

  /**
   * Adds a piece.
   *
   * @throws IllegalArgumentException if it is corrupt or is not a namespace piece
   */
  void add(SnapshotPiece piece) {
    switch (piece.getContentCase()) {
      case NAMESPACE -> addHead(piece.getNamespace());
      case KEYS -> KeyPieces.read(namespace, piece.getKeys(), ttlStartMillis);
      case ATTRIBUTE -> AttributePieces.read(namespace, piece.getAttribute());
      case ATTRIBUTE_VERSIONS -> AttributePieces.read(namespace, piece.getAttributeVersions());
      case EVENT_IDS -> addEventIds(piece.getEventIds());
      case SOURCES -> piece.getSources().getPositionsList().forEach(namespace.sources()::restore);
      case BUCKET -> addBucket(piece.getBucket());
      case STRATEGY -> {
        MetricCounts metric =
            SnapshotReader.metric(namespace, piece.getStrategy().getMetricIndex());
        absoluteSum =
            AbsoluteSum.add(
                absoluteSum, StrategyReader.merge(namespace, metric, piece.getStrategy()));
      }
      case LABEL_SETS -> LabelPieces.readSets(namespace, piece.getLabelSets());
      case LABELLED_BUCKET ->
          absoluteSum =
              AbsoluteSum.add(
                  absoluteSum, LabelPieces.readBucket(namespace, piece.getLabelledBucket()));
      case LABELLED_CELLS -> {
        SnapshotLabelledCells cells = piece.getLabelledCells();
        absoluteSum = AbsoluteSum.add(absoluteSum, LabelPieces.readCells(namespace, cells));
        LabelPieces.labelled(namespace, cells.getMetricIndex()).sets().markUnknownAsMerged();
      }
      default ->
          throw new IllegalArgumentException(
              "the snapshot has a piece that belongs to no namespace: " + piece.getContentCase());
    }
  }

  /** Checks that the head has a value for each metric and each level. */
  static void checkColumns(SnapshotNamespace head) {
    int metrics = head.getMetricsCount();
    require(
        head.getLateCorrectionsCount() == metrics
            && head.getLateIncrementsCount() == metrics
            && head.getBeyondRetentionCount() == metrics
            && head.getKeptFromMillisCount() == RetentionCutoffs.LEVELS.length,
        "the snapshot's namespace is incomplete");
  }

  private void addHead(SnapshotNamespace head) {
    checkColumns(head);
    for (int i = 0; i < head.getMetricsCount(); i++) {
      MetricCounts metric = namespace.metricTable().forWriting(head.getMetrics(i));
      require(
          namespace.metrics().indexOf(metric) == i,
          "the snapshot's metrics are in an inconsistent order");
      metric.restore(
          metric.revisions().lateCorrections() + head.getLateCorrections(i),
          metric.writer().lateIncrements() + head.getLateIncrements(i),
          metric.writer().beyondRetention() + head.getBeyondRetention(i));
    }
    namespace.restoreValueOrder(head.getNextValueOrder());
    namespace
        .retention()
        .keepLess(
            head.getWatermarkMillis(), head.getUnconfirmedMillis(), head.getKeptFromMillisList());
  }

  private void addEventIds(SnapshotEventIds piece) {
    int count = piece.getSlotsCount();
    require(
        piece.getIdLengthsCount() == count
            && piece.getPayloadsCount() == count
            && piece.getAcceptedAtCount() == count
            && piece.getForgottenBefore() >= 0
            && piece.getForgottenBefore() <= EventIdTable.MAX_TICK,
        "the snapshot's event ids are incomplete");
    EventIds table = namespace.eventIdsForWriting();
    table.restoreExpiredBefore(
        Math.max(table.expiredBefore(), Math.toIntExact(piece.getForgottenBefore())));
    ByteBuffer ids = piece.getIds().asReadOnlyByteBuffer();
    int start = 0;
    for (int i = 0; i < count; i++) {
      int length = piece.getIdLengths(i);
      int tick = piece.getAcceptedAt(i);
      require(
          length >= 1 && length <= Math.min(EventId.MAX_LENGTH, ids.limit() - start),
          "the snapshot's event ids are truncated");
      require(
          tick >= 0 && tick <= EventIdTable.MAX_TICK,
          "the snapshot has an event id with an invalid time");
      int slot = piece.getSlots(i);
      require(
          SnapshotReader.isSlotOfEventId(namespace, slot),
          "the snapshot has counts of an unknown key");
      EventId id = EventId.of(ids, start, length);
      if (tick >= table.expiredBefore() && !table.restore(id, slot, piece.getPayloads(i), tick)) {
        // An earlier restore may have copied keyless ids to every part, where their times can have
        // shifted. After a flush the last copy would win, so it must win without one too.
        require(slot == EventIds.KEYLESS, "the snapshot has a duplicate event id");
        if (namespace.history().has(Feature.LAST_RESTORED_ID)) {
          table.replace(id, slot, piece.getPayloads(i), tick);
        }
      }
      start += length;
    }
    require(start == ids.limit(), "the snapshot's event ids are truncated");
  }

  private void addBucket(SnapshotBucket piece) {
    int count = piece.getSlotsCount();
    require(piece.getCountsCount() == count, "the snapshot's counts are incomplete");
    MetricCounts metric = SnapshotReader.metric(namespace, piece.getMetricIndex());
    WindowLevel level = SnapshotFormat.levelOf(piece.getWindow());
    long start = checkedStart(metric, level, piece.getStartMillis());
    int[] slots = new int[count];
    long[] counts = new long[count];
    for (int i = 0; i < count; i++) {
      slots[i] = SnapshotReader.checkedSlot(namespace, piece.getSlots(i));
      counts[i] = piece.getCounts(i);
      absoluteSum =
          AbsoluteSum.add(absoluteSum, metric.keepsValues() ? 0 : AbsoluteSum.of(counts[i]));
    }
    if (metric.buckets().find(level, start) == null) {
      // Compress the earlier buckets now, or restoring them would take many times their memory.
      namespace.retention().seal();
    }
    BucketCounts bucket = metric.buckets().forWriting(level, start);
    if (bucket != null) {
      bucket.restoreRevision(bucket.revision() + piece.getRevision());
      if (!ValuePieces.add(
          metric,
          bucket,
          slots,
          piece.getCountsList(),
          piece.getTimeOffsetsMillisList(),
          piece.getOrdersList())) {
        metric.strategy().mergeExact(bucket, namespace.keys(), slots, counts);
      }
    }
  }

  /** Returns {@code start} after checking that it is a valid bucket boundary. */
  static long checkedStart(MetricCounts metric, WindowLevel level, long start) {
    BucketWidth width = metric.buckets().width();
    // In time zones east of UTC, the first day starts before the minimum event time.
    require(
        start >= WindowLevel.MIN_TIME_MILLIS - DAY_MILLIS
            && start < WindowLevel.MAX_TIME_MILLIS
            && width.start(level, start) == start
            && width.end(level, start) > WindowLevel.MIN_TIME_MILLIS,
        "the snapshot has counts of an unknown bucket");
    return start;
  }
}
