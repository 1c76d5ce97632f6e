package org.tallyring.shardserver.engine.snapshot;

import com.dynatrace.hash4j.hashing.Hashing;
import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.namespace.Values;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.RetentionCutoffs;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.deduplication.Session;
import org.tallyring.shardserver.engine.range.DirectoryEntry;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.slot.SlotCounts;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.strategy.FrequentKeys;
import org.tallyring.shardserver.engine.strategy.HeavyHittersStrategy;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.topology.window.WindowLevel;

/**
 * Compares a stored state with a replayed state of the same range.
 *
 * <p>Equal states write equal snapshots regardless of flushes, so piece digests are compared first.
 * Only if those differ are the states compared in detail, by key, because slots may differ. Events,
 * values, attributes, individual event ids and sketch registers are covered only by the digests, so
 * at least one difference is always reported.
 */
public final class StateComparison {

  private static final int CHUNK_BYTES = 1 << 20;

  private record Digest(SnapshotPiece.ContentCase kind, long hash) {}

  private final EngineState stored;
  private final EngineState replayed;
  private final int maxDifferences;
  private final List<StateDifference> first = new ArrayList<>();
  private long count;

  private StateComparison(EngineState stored, EngineState replayed, int maxDifferences) {
    this.stored = stored;
    this.replayed = replayed;
    this.maxDifferences = maxDifferences;
  }

  /** Returns the differences between two states, listing at most {@code maxDifferences}. */
  public static StateDifferences compare(
      EngineState stored, EngineState replayed, int maxDifferences) {
    List<Digest> storedPieces = digests(stored, replayed);
    List<Digest> replayedPieces = digests(replayed, stored);
    if (storedPieces.equals(replayedPieces)) {
      return StateDifferences.NONE;
    }
    StateComparison comparison = new StateComparison(stored, replayed, maxDifferences);
    comparison.compareRange();
    comparison.compareNamespaces();
    if (comparison.count == 0) {
      comparison.reportWithoutValues(
          firstDifference(storedPieces, replayedPieces), "", "", ByteString.EMPTY);
    }
    return new StateDifferences(comparison.count, List.copyOf(comparison.first));
  }

  /**
   * Reads the history files, holding one piece in memory at a time. Consecutive pieces of one kind
   * share a digest, because a range can have millions of buckets.
   */
  private static List<Digest> digests(EngineState state, EngineState other) {
    List<Digest> digests = new ArrayList<>();
    SnapshotWriter.cut(
            state,
            CHUNK_BYTES,
            new CapturedSnapshot.Parts(),
            null,
            held -> !hasSameRecord(held, other))
        .forEachPiece(piece -> {
          int last = digests.size() - 1;
          long before =
              last >= 0 && digests.get(last).kind() == piece.getContentCase()
                  ? digests.remove(last).hash()
                  : 0;
          digests.add(
              new Digest(
                  piece.getContentCase(),
                  31 * before + Hashing.xxh3_64().hashBytesToLong(piece.toByteArray())));
        });
    return digests;
  }

  /** Whether both states have a namespace as the same stored bytes, which then need not be read. */
  private static boolean hasSameRecord(HeldNamespace held, EngineState other) {
    HeldNamespace counterpart = other.namespaces.find(held.uid());
    DirectoryEntry one = held.entry();
    DirectoryEntry two = counterpart == null ? null : counterpart.entry();
    return one != null
        && two != null
        && one.record().location() != null
        && locations(one).equals(locations(two))
        && DirectoryPieces.write(one).equals(DirectoryPieces.write(two));
  }

  private static List<Optional<Blob.Location>> locations(DirectoryEntry entry) {
    return Stream.concat(Stream.of(entry.record()), entry.blobs().stream())
        .map(blob -> Optional.ofNullable(blob.location()))
        .toList();
  }

  /** The kind of the first piece that differs, for example {@code events}. */
  private static String firstDifference(List<Digest> one, List<Digest> other) {
    int index = 0;
    while (index < Math.min(one.size(), other.size()) && one.get(index).equals(other.get(index))) {
      index++;
    }
    return (index < one.size() ? one : other).get(index).kind().name().toLowerCase(Locale.ROOT);
  }

  private void compareRange() {
    compare("increments", "", "", stored.increments, replayed.increments);
    compare("absolute_sum", "", "", stored.absoluteSum, replayed.absoluteSum);
    compare("journal_time", "", "", stored.time.millis(), replayed.time.millis());
    compare(
        "confirmed_time", "", "", stored.time.confirmedMillis(), replayed.time.confirmedMillis());
    compare(
        "sessions_swept_at",
        "",
        "",
        stored.sessions.sweptAtMillis(),
        replayed.sessions.sweptAtMillis());
    if (!stored.deletedNamespaceUids.equals(replayed.deletedNamespaceUids)) {
      compare(
          "deleted_namespaces",
          "",
          "",
          stored.deletedNamespaceUids.size(),
          replayed.deletedNamespaceUids.size());
    }
    compareSessions();
  }

  private void compareSessions() {
    PeekingIterator<Session> ours = Iterators.peekingIterator(stored.sessions.frozen().all());
    PeekingIterator<Session> theirs = Iterators.peekingIterator(replayed.sessions.frozen().all());
    while (ours.hasNext() || theirs.hasNext()) {
      int order =
          ours.hasNext() && theirs.hasNext()
              ? ByteString.unsignedLexicographicalComparator().compare(nextId(ours), nextId(theirs))
              : ours.hasNext() ? -1 : 1;
      ByteString id = nextId(order <= 0 ? ours : theirs);
      long our = order <= 0 ? Objects.requireNonNull(ours.next()).sequence() : 0;
      long their = order >= 0 ? Objects.requireNonNull(theirs.next()).sequence() : 0;
      compare("session", "", "", id, null, 0, our, their);
    }
  }

  private static ByteString nextId(PeekingIterator<Session> sessions) {
    return Objects.requireNonNull(sessions.peek()).id();
  }

  private void compareNamespaces() {
    for (HeldNamespace namespace : stored.namespaces.all()) {
      HeldNamespace other = replayed.namespaces.find(namespace.uid());
      if (other == null) {
        compare("namespace", namespace.name(), "", 1, 0);
      } else if (!hasSameRecord(namespace, replayed)) {
        compare(stored.namespaces.peek(namespace), replayed.namespaces.peek(other));
      }
    }
    for (HeldNamespace other : replayed.namespaces.all()) {
      if (stored.namespaces.find(other.uid()) == null) {
        compare("namespace", other.name(), "", 0, 1);
      }
    }
  }

  private void compare(NamespaceCounts namespace, NamespaceCounts other) {
    String name = namespace.name();
    long watermark = namespace.retention().watermarkMillis();
    compare("watermark", name, "", watermark, other.retention().watermarkMillis());
    compare("definition", name, "", namespace.definitionRevision(), other.definitionRevision());
    for (WindowLevel level : RetentionCutoffs.LEVELS) {
      long cutoff = namespace.retention().edges().of(level);
      long otherCutoff = other.retention().edges().of(level);
      compare("kept_from", name, "", ByteString.EMPTY, level, 0, cutoff, otherCutoff);
    }
    compare("event_ids", name, "", eventIds(namespace), eventIds(other));
    compareKeys(namespace, other);
    Set<String> metrics = new HashSet<>();
    for (MetricCounts metric : namespace.metrics()) {
      metrics.add(metric.name());
      MetricCounts otherMetric = other.metric(metric.name());
      if (otherMetric == null) {
        compare("metric", name, metric.name(), 1, 0);
      } else {
        compare(namespace, metric, other, otherMetric);
      }
    }
    for (MetricCounts metric : other.metrics()) {
      if (!metrics.contains(metric.name())) {
        compare("metric", name, metric.name(), 0, 1);
      }
    }
  }

  /** Counts the unexpired ids. Expired ids that await sweeping are not part of the state. */
  private static long eventIds(NamespaceCounts namespace) {
    EventIds table = namespace.eventIds();
    long[] known = new long[1];
    if (table != null) {
      table.frozen().forEach(true, (id, slot, payload, tick) -> known[0]++);
    }
    return known[0];
  }

  private void compareKeys(NamespaceCounts namespace, NamespaceCounts other) {
    for (int slot = 0; slot < namespace.keys().size(); slot++) {
      byte[] key = namespace.keys().key(slot);
      if (namespace.keys().isLive(slot) && other.keys().slotOf(key) < 0) {
        compare("key", namespace.name(), "", ByteString.copyFrom(key), null, 0, 1, 0);
      }
    }
    for (int slot = 0; slot < other.keys().size(); slot++) {
      byte[] key = other.keys().key(slot);
      if (other.keys().isLive(slot) && namespace.keys().slotOf(key) < 0) {
        compare("key", namespace.name(), "", ByteString.copyFrom(key), null, 0, 0, 1);
      }
    }
  }

  private void compare(
      NamespaceCounts namespace,
      MetricCounts metric,
      NamespaceCounts otherNamespace,
      MetricCounts other) {
    String namespaceName = namespace.name();
    String name = metric.name();
    BiConsumer<String, ToLongFunction<MetricCounts>> counter =
        (what, of) ->
            compare(what, namespaceName, name, of.applyAsLong(metric), of.applyAsLong(other));
    counter.accept("hits", each -> each.writer().hits());
    counter.accept("late_increments", each -> each.writer().lateIncrements());
    counter.accept("late_corrections", each -> each.revisions().lateCorrections());
    counter.accept("beyond_retention", each -> each.writer().beyondRetention());
    counter.accept("pruned", each -> each.writer().prunedBesideLog());
    metric
        .buckets()
        .forEach(bucket ->
            compare(
                namespace, name, bucket, otherNamespace, other.buckets().peek(bucket.interval())));
    other
        .buckets()
        .forEach(bucket -> {
          if (metric.buckets().peek(bucket.interval()) == null) {
            compare(namespace, name, new BucketCounts(bucket.interval()), otherNamespace, bucket);
          }
        });
  }

  private void compare(
      NamespaceCounts namespace,
      String metric,
      BucketCounts bucket,
      NamespaceCounts otherNamespace,
      @Nullable BucketCounts found) {
    BucketCounts other = found == null ? new BucketCounts(bucket.interval()) : found;
    WindowLevel level = bucket.level();
    long start = bucket.startMillis();
    String namespaceName = namespace.name();
    long revision = other.revision();
    compare(
        "revision",
        namespaceName,
        metric,
        ByteString.EMPTY,
        level,
        start,
        bucket.revision(),
        revision);
    if (Values.areKeptBy(namespace.definition(), metric)) {
      return;
    }
    SlotColumn counts = SlotColumn.of(bucket.counts());
    SlotColumn others = SlotColumn.of(other.counts());
    counts.forEach((slot, value) -> {
      byte[] key = namespace.keys().key(slot);
      long otherValue = others.get(otherNamespace.keys().slotOf(key));
      if (value != otherValue) {
        ByteString name = ByteString.copyFrom(key);
        compare("count", namespaceName, metric, name, level, start, value, otherValue);
      }
    });
    others.forEach((slot, value) -> {
      byte[] key = otherNamespace.keys().key(slot);
      if (counts.get(namespace.keys().slotOf(key)) == 0) {
        compare("count", namespaceName, metric, ByteString.copyFrom(key), level, start, 0, value);
      }
    });
    Map<ByteString, Long> frequent = frequent(bucket);
    Map<ByteString, Long> otherFrequent = frequent(other);
    frequent.forEach((key, value) -> {
      Long otherValue = Objects.requireNonNullElse(otherFrequent.remove(key), 0L);
      compare("count", namespaceName, metric, key, level, start, value, otherValue);
    });
    otherFrequent.forEach(
        (key, value) -> compare("count", namespaceName, metric, key, level, start, 0, value));
  }

  private static Map<ByteString, Long> frequent(BucketCounts bucket) {
    Map<ByteString, Long> counts = new HashMap<>();
    FrequentKeys keys = HeavyHittersStrategy.sketchIn(bucket);
    if (keys != null) {
      keys.entries().forEach(entry -> counts.put(entry.key(), entry.count()));
    }
    return counts;
  }

  private void compare(String what, String namespace, String metric, long value, long other) {
    compare(what, namespace, metric, ByteString.EMPTY, null, 0, value, other);
  }

  private void compare(
      String what,
      String namespace,
      String metric,
      ByteString key,
      @Nullable WindowLevel level,
      long startMillis,
      long value,
      long other) {
    if (value != other) {
      report(new StateDifference(what, namespace, metric, key, level, startMillis, value, other));
    }
  }

  private void reportWithoutValues(String what, String namespace, String metric, ByteString key) {
    report(new StateDifference(what, namespace, metric, key, null, 0, 0, 0));
  }

  private void report(StateDifference difference) {
    count++;
    if (first.size() < maxDifferences) {
      first.add(difference);
    }
  }

  /** Counts in slot order for binary search, independent of the bucket's representation. */
  private static final class SlotColumn {

    private final int[] slots;
    private final long[] counts;
    private int size;

    private SlotColumn(int capacity) {
      slots = new int[capacity];
      counts = new long[capacity];
    }

    static SlotColumn of(SlotCounts counts) {
      SlotColumn column = new SlotColumn(counts.size());
      counts.forEachRising((slot, count) -> {
        column.slots[column.size] = slot;
        column.counts[column.size++] = count;
      });
      return column;
    }

    /** The count of a slot; 0 if the slot is absent or invalid. */
    long get(int slot) {
      int at = Arrays.binarySearch(slots, 0, size, slot);
      return at < 0 ? 0 : counts[at];
    }

    void forEach(SlotCounts.Consumer consumer) {
      for (int i = 0; i < size; i++) {
        consumer.accept(slots[i], counts[i]);
      }
    }
  }
}
