package org.tallyring.shardserver.engine.deduplication;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Iterables;
import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.EventIdRunReference;
import org.tallyring.proto.internal.v1.RequestAmendment;
import org.tallyring.proto.internal.v1.RequestRunReference;
import org.tallyring.proto.internal.v1.SnapshotRequestRuns;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.history.HistoryFiles;

/**
 * The sessions of a range at one journal position, for a snapshot. Used by one thread at a time.
 *
 * <p>A flush writes the runs that are still on the heap as one file, together with the stored runs
 * that {@link RunMerge} chooses.
 */
public final class FrozenSessions {

  /** Bounds the size of a piece. */
  private static final int UIDS_PER_PIECE = 128;

  private static final Comparator<ByteString> ID_ORDER =
      ByteString.unsignedLexicographicalComparator();

  private final RequestRuns owner;
  private final PackedSessions head;
  private final long deletedBeforeMillis;
  private final SortedMap<Long, Long> removedAtMillis;
  private List<RequestRun> runs;

  /** The runs that {@link #flush} has merged into {@link #output}. */
  private List<RequestRun> inputs = List.of();

  private @Nullable StoredRequests output;

  FrozenSessions(
      RequestRuns owner,
      PackedSessions head,
      long deletedBeforeMillis,
      Map<Long, Long> removedAtMillis) {
    this.owner = owner;
    this.runs = owner.all();
    this.head = new PackedSessions(head);
    this.deletedBeforeMillis = deletedBeforeMillis;
    this.removedAtMillis = new TreeMap<>(removedAtMillis);
  }

  /** All sessions that are not deleted, in id order. It blocks to read the files. */
  public Iterator<Session> all() {
    return Iterators.filter(
        withHead(runs),
        session -> !session.isRequest() || !removedAtMillis.containsKey(session.namespaceUid()));
  }

  /** The sessions that a snapshot must hold if it has the {@link #references}, in id order. */
  public Iterator<Session> outsideFiles() {
    int stored = RequestRuns.references(runs).size();
    return stored == 0 ? all() : withHead(runs.subList(stored, runs.size()));
  }

  /** The pieces that name the files; none if there is no file. */
  public List<SnapshotRequestRuns> references() {
    SnapshotRequestRuns common =
        SnapshotRequestRuns.newBuilder().setDeletedBeforeMillis(deletedBeforeMillis).build();
    List<SnapshotRequestRuns> pieces = new ArrayList<>();
    RequestRuns.references(runs).forEach(run -> pieces.add(common.toBuilder().setRun(run).build()));
    if (!pieces.isEmpty()) {
      for (var some : Iterables.partition(removedAtMillis.entrySet(), UIDS_PER_PIECE)) {
        pieces.add(common.toBuilder().putAllRemovedAtMillis(ImmutableMap.copyOf(some)).build());
      }
    }
    return pieces;
  }

  private Iterator<Session> withHead(List<RequestRun> some) {
    List<Iterator<Session>> sources = new ArrayList<>(Lists.transform(some, RequestRun::iterator));
    sources.add(head.iterator());
    return newestOfEach(sources);
  }

  /** Merges sources in id order, oldest first, and omits the sessions that are deleted by age. */
  private Iterator<Session> newestOfEach(List<Iterator<Session>> sources) {
    record Version(Session session, int age) {}
    List<Iterator<Version>> versions = new ArrayList<>();
    for (Iterator<Session> source : sources.reversed()) {
      int age = versions.size();
      versions.add(Iterators.transform(source, session -> new Version(session, age)));
    }
    Iterator<Version> merged =
        Iterators.mergeSorted(
            versions,
            Comparator.comparing((Version version) -> version.session.id(), ID_ORDER)
                .thenComparingInt(Version::age));
    return new AbstractIterator<>() {
      private ByteString lastId = ByteString.EMPTY;

      @Override
      protected @Nullable Session computeNext() {
        while (merged.hasNext()) {
          Session session = merged.next().session;
          boolean newest = !session.id().equals(lastId);
          lastId = session.id();
          if (newest && session.appliedAtMillis() >= deletedBeforeMillis) {
            return session;
          }
        }
        return endOfData();
      }
    };
  }

  /** Writes the runs that are on the heap to a file. Blocks. */
  public void flush(HistoryFiles files, Supplier<HistoryFileWriter> newFile) {
    List<EventIdRunReference> stored =
        Lists.transform(RequestRuns.references(runs), RequestRunReference::getRun);
    if (stored.size() == runs.size()) {
      return;
    }
    long newIds = runs.stream().skip(stored.size()).mapToLong(run -> run.contents().count()).sum();
    RunMerge.run(
        stored,
        newIds,
        merge -> {
          inputs = runs.subList(merge.first(), runs.size());
          Iterator<Session> requests = newestOfEach(Lists.transform(inputs, RequestRun::iterator));
          if (requests.hasNext()) {
            long newest = inputs.stream().mapToLong(RequestRun::newestMillis).max().orElseThrow();
            output =
                new StoredRequests(
                    files, StoredRequests.write(requests, merge, newest, newFile.get()));
          }
        });
    runs = replaced(runs);
  }

  /** Installs the result of {@link #flush} in the live table. Must run on the range's writer. */
  public void install() {
    owner.replace(replaced(owner.all()));
  }

  /** Replaces the inputs with the output. They may have expired or been amended meanwhile. */
  private List<RequestRun> replaced(List<RequestRun> before) {
    List<RequestRun> after = new ArrayList<>();
    StoredRequests missing = output;
    for (RequestRun run : before) {
      RequestRun input =
          Iterables.find(inputs, each -> each.contents().equals(run.contents()), null);
      if (input == null) {
        after.add(run);
      } else if (missing != null) {
        List<RequestAmendment> all = run.amendments();
        after.add(new RequestRun(missing, all.subList(input.amendments().size(), all.size())));
        missing = null;
      }
    }
    return after;
  }
}
