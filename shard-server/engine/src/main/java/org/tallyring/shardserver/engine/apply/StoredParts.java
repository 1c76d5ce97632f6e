package org.tallyring.shardserver.engine.apply;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.EventIdRunReference;
import org.tallyring.proto.internal.v1.LayerReference;
import org.tallyring.shardserver.engine.apply.StoredPart.Kind;
import org.tallyring.shardserver.engine.bucket.BucketPages;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.range.DirectoryEntry;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.BlobTable;
import org.tallyring.shardserver.history.HistoryException;

/** Lists the state of a range that is in history files. */
public final class StoredParts {

  private final List<StoredPart> parts = new ArrayList<>();

  private StoredParts() {}

  /** Freezes the references. Any thread may then get the list, once, which reads all records. */
  public static Supplier<List<StoredPart>> capture(EngineState state) {
    StoredParts list = new StoredParts();
    state.loaded().forEach(list::add);
    for (var run : state.sessions.runs().newestMillisByFile().entrySet()) {
      long file = run.getKey();
      long end = run.getValue() + 1;
      list.parts.add(new StoredPart(Kind.REQUEST_IDS, file, 0, 0, 0, "", "", false, null, end));
    }
    List<Runnable> loads = new ArrayList<>();
    // A failed read can take seconds, so each file gets one.
    Set<Long> unreadable = new HashSet<>();
    for (HeldNamespace held : state.namespaces.all()) {
      DirectoryEntry entry = held.entry();
      Blob.Location record = entry == null ? null : entry.record().location();
      if (entry != null && record != null) {
        list.parts.add(
            new StoredPart(
                Kind.RECORD,
                record.file(),
                record.offset(),
                entry.record().length(),
                held.uid(),
                held.name(),
                "",
                false,
                null,
                0));
      }
      if (entry != null
          && held.counts() == null
          && !(entry.blobs().isEmpty() && entry.ledgers().isEmpty())) {
        Supplier<NamespaceCounts> copy = state.namespaces.copy(held);
        loads.add(() -> {
          try {
            if (record == null || !unreadable.contains(record.file())) {
              list.add(copy.get());
            }
          } catch (HistoryException e) {
            unreadable.add(Objects.requireNonNull(entry.record().location()).file());
          }
        });
      }
    }
    return () -> {
      loads.forEach(Runnable::run);
      return list.parts;
    };
  }

  private void add(NamespaceCounts namespace) {
    BlobTable blobs = new BlobTable(namespace.history().files(), namespace.files().blobs());
    long uid = namespace.uid();
    String name = namespace.name();
    for (MetricCounts metric : namespace.metrics()) {
      List<BucketPages> pages =
          namespace.metricTable().bucketsOf(metric).stream()
              .flatMap(each -> Stream.ofNullable(each.pages()))
              .toList();
      // The same for both archives, so that discarding one never reads the other.
      long until = pages.stream().mapToLong(BucketPages::archivedUntilMillis).max().orElse(0);
      pages.stream()
          .flatMap(each -> Stream.ofNullable(each.archive()))
          .forEach(archive ->
              add(
                  new StoredPart(
                      Kind.ARCHIVE,
                      archive.id(),
                      0,
                      0,
                      uid,
                      name,
                      metric.name(),
                      false,
                      null,
                      until),
                  blobs));
      for (MetricBuckets buckets : namespace.metricTable().bucketsOf(metric)) {
        for (BucketCounts bucket : buckets.unpaged()) {
          for (Layer layer : bucket.exact().layers()) {
            LayerReference stored = layer.reference();
            if (stored != null) {
              add(
                  new StoredPart(
                      Kind.LAYER,
                      stored.getFile(),
                      stored.getOffset(),
                      stored.getLength(),
                      uid,
                      name,
                      metric.name(),
                      buckets != metric.buckets(),
                      bucket.interval(),
                      0),
                  blobs);
            }
          }
        }
      }
    }
    EventIds ids = namespace.eventIds();
    if (ids != null) {
      for (EventIdRunReference run : ids.references().toList()) {
        long end = (run.getNewestTick() + 1L) * EventIdTable.TICK_MILLIS;
        add(
            new StoredPart(Kind.EVENT_IDS, run.getFile(), 0, 0, uid, name, "", false, null, end),
            blobs);
      }
    }
  }

  /** Translates a part of a blob to one of its shared file. */
  private void add(StoredPart part, BlobTable blobs) {
    if (!Blob.isBlob(part.file())) {
      parts.add(part);
      return;
    }
    Blob blob = blobs.get(part.file());
    Blob.Location location = blob.location();
    if (location != null) {
      parts.add(
          new StoredPart(
              part.kind(),
              location.file(),
              location.offset() + part.offset(),
              part.length() == 0 ? blob.length() : part.length(),
              part.namespaceUid(),
              part.namespace(),
              part.metric(),
              part.labelled(),
              part.bucket(),
              part.endMillis()));
    }
  }
}
