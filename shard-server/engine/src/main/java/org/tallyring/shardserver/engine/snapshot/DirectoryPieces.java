package org.tallyring.shardserver.engine.snapshot;

import com.google.common.primitives.ImmutableLongArray;
import java.util.ArrayList;
import java.util.List;
import org.tallyring.proto.internal.v1.SnapshotDirectoryEntry;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.shardserver.engine.label.SnapshotChecks;
import org.tallyring.shardserver.engine.range.DirectoryEntry;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.range.NamespaceReport;
import org.tallyring.shardserver.engine.state.MetricCounters;
import org.tallyring.shardserver.engine.state.MetricStats;
import org.tallyring.shardserver.engine.state.MetricSummary;
import org.tallyring.shardserver.history.Blob;

/** Converts between a {@link DirectoryEntry} and its snapshot piece. */
final class DirectoryPieces {

  private DirectoryPieces() {}

  static SnapshotPiece write(DirectoryEntry entry) {
    NamespaceReport report = entry.report();
    SnapshotDirectoryEntry.Builder piece =
        SnapshotDirectoryEntry.newBuilder()
            .setUid(entry.uid())
            .setName(report.name())
            .setKeys(report.keys())
            .setWatermarkMillis(report.watermarkMillis())
            .setEventIdDiskBytes(report.eventIdDiskBytes())
            .setQuotaBytes(entry.quotaBytes())
            .setExpiryDueMillis(entry.expiryDueMillis())
            .addAllFiles(entry.ledgers());
    if (entry.definition() != null) {
      piece.setDefinition(entry.definition());
    }
    entry.unsealed().forEach(piece::addUnsealedWindows);
    for (int i = 0; i < report.summaries().size(); i++) {
      MetricSummary summary = report.summaries().get(i);
      MetricStats stats = summary.stats();
      piece.addMetrics(
          SnapshotDirectoryEntry.Metric.newBuilder()
              .setName(summary.metric())
              .setStrategy(summary.strategy())
              .setHits(stats.hits())
              .setKeys(stats.keys())
              .setEntries(stats.entries())
              .setPruned(stats.pruned())
              .setHeapBytes(stats.bytes())
              .setDiskBytes(stats.diskBytes())
              .setLateIncrements(report.counters().get(i).lateIncrements())
              .setBeyondRetention(report.counters().get(i).beyondRetention()));
    }
    return SnapshotPiece.newBuilder().setDirectoryEntry(piece).build();
  }

  /** Reads a piece, given the blobs that precede it. */
  static DirectoryEntry read(SnapshotDirectoryEntry piece, List<Blob> blobs) {
    SnapshotChecks.require(!blobs.isEmpty(), "the snapshot has a namespace without a record");
    String name = piece.getName().intern();
    List<MetricSummary> summaries = new ArrayList<>();
    List<MetricCounters> counters = new ArrayList<>();
    for (SnapshotDirectoryEntry.Metric metric : piece.getMetricsList()) {
      String metricName = metric.getName().intern();
      summaries.add(
          new MetricSummary(
              name,
              metricName,
              metric.getStrategy().intern(),
              new MetricStats(
                  metric.getHits(),
                  metric.getKeys(),
                  metric.getEntries(),
                  metric.getPruned(),
                  metric.getHeapBytes(),
                  metric.getDiskBytes())));
      counters.add(
          new MetricCounters(
              piece.getUid(),
              name,
              metricName,
              metric.getHits(),
              metric.getPruned(),
              metric.getLateIncrements(),
              metric.getBeyondRetention()));
    }
    return new DirectoryEntry(
        piece.getUid(),
        piece.hasDefinition() ? HeldNamespace.intern(piece.getDefinition()) : null,
        new NamespaceReport(
            name,
            piece.getKeys(),
            piece.getWatermarkMillis(),
            piece.getEventIdDiskBytes(),
            List.copyOf(summaries),
            List.copyOf(counters)),
        piece.getQuotaBytes(),
        piece.getExpiryDueMillis(),
        ImmutableLongArray.copyOf(piece.getUnsealedWindowsList()),
        blobs.get(0),
        List.copyOf(blobs.subList(1, blobs.size())),
        List.copyOf(piece.getFilesList()));
  }
}
