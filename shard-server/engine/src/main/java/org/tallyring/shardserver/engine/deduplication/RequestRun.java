package org.tallyring.shardserver.engine.deduplication;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import com.google.common.collect.Iterators;
import com.google.common.collect.Streams;
import com.google.protobuf.ByteString;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.RequestAmendment;
import org.tallyring.shardserver.engine.layer.HistoryReads;

/**
 * The request ids of a former head of a {@link SessionTable}. Its contents never change, so what
 * has since happened to their times is applied when they are read.
 *
 * @param amendments oldest first
 */
record RequestRun(Contents contents, List<RequestAmendment> amendments) {

  /** Request ids on the heap or in a file. Any thread may iterate over them, in id order. */
  interface Contents {
    long count();

    /** No request is later. */
    long newestMillis();

    /** Looks up an id with its {@link StoredRequests#hash}. A deferred read finds nothing. */
    Optional<Session> find(ByteString id, long hash, HistoryReads reads);

    Iterator<Session> iterator();
  }

  /** A head that awaits its flush. Its producer sessions have moved to the next head. */
  record Frozen(PackedSessions sessions, long count, long newestMillis) implements Contents {
    @Override
    public Optional<Session> find(ByteString id, long hash, HistoryReads reads) {
      return Optional.ofNullable(sessions.get(id)).filter(Session::isRequest);
    }

    @Override
    public Iterator<Session> iterator() {
      return Iterators.filter(sessions.iterator(), Session::isRequest);
    }
  }

  RequestRun amended(List<RequestAmendment> later) {
    return new RequestRun(contents, ImmutableList.copyOf(Iterables.concat(amendments, later)));
  }

  /** No request is later, after the amendments. */
  long newestMillis() {
    long newest = contents.newestMillis();
    for (RequestAmendment amendment : amendments) {
      newest = Math.min(newest, amendment.getLatestMillis());
    }
    return newest;
  }

  /** Returns one of its requests as it is now; null if it was dropped. */
  @Nullable Session current(Session stored) {
    Session request = stored;
    for (int i = 0; request != null && i < amendments.size(); i++) {
      request = request.amended(amendments.get(i));
    }
    return request;
  }

  Iterator<Session> iterator() {
    return amendments.isEmpty()
        ? contents.iterator()
        : Streams.stream(contents.iterator())
            .map(this::current)
            .filter(Objects::nonNull)
            .iterator();
  }
}
