package org.tallyring.shardserver.engine.deduplication;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.FileRegion;
import org.tallyring.proto.internal.v1.RequestAmendment;
import org.tallyring.proto.internal.v1.RequestRunReference;
import org.tallyring.shardserver.engine.layer.DeferredReads;
import org.tallyring.shardserver.engine.layer.HistoryReads;

/**
 * The request ids that have left the head of a {@link SessionTable}. The newest run that has an id
 * decides about it. Confined to the range's writer.
 */
public final class RequestRuns {

  /** Oldest first, so those in files come first. Copy-on-write, because flushes share the list. */
  private List<RequestRun> runs = List.of();

  /** What the last {@link #prefetch} has found, so that admission need not search again. */
  private final Map<ByteString, Optional<Session>> prefetched = new HashMap<>();

  private final LongConsumer onResize;

  RequestRuns(LongConsumer onResize) {
    this.onResize = onResize;
  }

  List<RequestRun> all() {
    return runs;
  }

  public boolean isEmpty() {
    return runs.isEmpty();
  }

  void append(RequestRun run) {
    replace(ImmutableList.<RequestRun>builder().addAll(runs).add(run).build());
  }

  void replace(List<RequestRun> changed) {
    List<PackedSessions> before = frozen(runs);
    runs = List.copyOf(changed);
    prefetched.clear();
    before.forEach(head -> head.bytes.forEachNamespace(onResize));
  }

  void amend(RequestAmendment amendment) {
    dropBefore(amendment.getDroppedBeforeMillis());
    replace(Lists.transform(runs, run -> run.amended(List.of(amendment))));
  }

  /** Drops the runs whose requests are all older than a time. */
  void dropBefore(long millis) {
    replace(runs.stream().filter(run -> run.newestMillis() >= millis).toList());
  }

  boolean hasOlder(long millis) {
    return runs.stream().anyMatch(run -> run.newestMillis() < millis);
  }

  /** Looks up a request, even if it has expired. Blocks unless it was prefetched. */
  @Nullable Session find(ByteString id) {
    if (runs.isEmpty()) {
      return null;
    }
    Optional<Session> known = prefetched.get(id);
    return (known != null ? known : search(id, HistoryReads.DIRECT)).orElse(null);
  }

  /** Searches for some ids without blocking; false if {@code reads} must run first. */
  boolean prefetch(List<ByteString> ids, DeferredReads reads) {
    prefetched.clear();
    ids.forEach(id -> prefetched.put(id, search(id, reads)));
    if (!reads.isComplete()) {
      prefetched.clear();
    }
    return reads.isComplete();
  }

  private Optional<Session> search(ByteString id, HistoryReads reads) {
    long hash = StoredRequests.hash(id);
    for (RequestRun run : runs.reversed()) {
      Optional<Session> stored = run.contents().find(id, hash, reads);
      if (stored.isPresent()) {
        return Optional.ofNullable(run.current(stored.get()));
      }
    }
    return Optional.empty();
  }

  /** The heap of the runs that await their flush. */
  long bytes(ToLongFunction<NamespaceBytes> share) {
    long bytes = 0;
    for (PackedSessions head : frozen(runs)) {
      bytes += share.applyAsLong(head.bytes);
    }
    return bytes;
  }

  /** A namespace's estimated share of the files, per replica. */
  public long diskBytes(long namespaceUid) {
    long bytes = 0;
    for (RequestRun run : runs) {
      bytes += run.contents() instanceof StoredRequests file ? file.diskBytes(namespaceUid) : 0;
    }
    return bytes;
  }

  private static List<PackedSessions> frozen(List<RequestRun> runs) {
    List<PackedSessions> heads = new ArrayList<>();
    for (RequestRun run : runs) {
      if (run.contents() instanceof RequestRun.Frozen frozen) {
        heads.add(frozen.sessions());
      }
    }
    return heads;
  }

  /** For each run in a file, a time that none of its requests is later than, as amended. */
  public Map<Long, Long> newestMillisByFile() {
    Map<Long, Long> newest = new TreeMap<>();
    for (RequestRun run : runs) {
      if (run.contents() instanceof StoredRequests stored) {
        newest.put(stored.reference().getRun().getFile(), run.newestMillis());
      }
    }
    return newest;
  }

  /** The runs in files, oldest first. */
  static List<RequestRunReference> references(List<RequestRun> runs) {
    List<RequestRunReference> references = new ArrayList<>();
    for (RequestRun run : runs) {
      if (run.contents() instanceof StoredRequests stored) {
        references.add(
            stored.reference().toBuilder()
                .clearAmendments()
                .addAllAmendments(run.amendments())
                .build());
      }
    }
    return references;
  }

  /** See {@link EventIds#loadFilters}. */
  public void loadFilters(Map<Long, ByteBuffer> mapped) {
    RunIndex.load(indexes().toList(), mapped);
  }

  /** The locations of those filters. */
  public Stream<FileRegion> filterRegions() {
    return indexes().map(RunIndex::region);
  }

  private Stream<RunIndex> indexes() {
    return runs.stream()
        .flatMap(run ->
            Stream.ofNullable(run.contents() instanceof StoredRequests file ? file.index : null));
  }
}
