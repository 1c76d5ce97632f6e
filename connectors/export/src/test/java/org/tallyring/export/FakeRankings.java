package org.tallyring.export;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.HostPort;
import org.tallyring.connection.Login;
import org.tallyring.connection.ServerConnection;
import org.tallyring.connection.Timeouts;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.ListRankingRequest;
import org.tallyring.proto.v1.ListRankingResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.RankedKey;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;
import org.tallyring.topology.window.WindowLevel;

/**
 * A fake gRPC server with hourly rankings of the metric {@code clicks}. The latest final hour is
 * empty. Pages have two rows.
 */
final class FakeRankings implements AutoCloseable {

  static final long LATEST = WindowLevel.HOUR.start(1_700_000_000_000L);

  private static final int PAGE_SIZE = 2;

  private final NavigableMap<Long, Hour> hours =
      Collections.synchronizedNavigableMap(new TreeMap<>());
  private final Server server;
  private volatile long latest = LATEST;
  private final AtomicInteger uid = new AtomicInteger(1);
  private volatile long replacesUid;
  private volatile long originUid;
  private final AtomicInteger deletions = new AtomicInteger();
  private volatile long retainedFrom;
  private volatile @Nullable Duration keyTtl;
  private final AtomicInteger cursorsToExpire = new AtomicInteger();

  private record Hour(long revision, List<RankedRow> rows) {}

  FakeRankings() throws IOException {
    hours.put(LATEST, new Hour(0, List.of()));
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Ranking())
            .addService(new Filtered())
            .addService(new Admin())
            .build()
            .start();
  }

  /** The start of the hour that is {@code before} hours before {@link #LATEST}. */
  static long hour(int before) {
    return LATEST - before * 3_600_000L;
  }

  /** Sets the counts of an hour, given in rank order. */
  void count(int before, long revision, Map<String, Long> counts) {
    List<RankedRow> rows = new ArrayList<>();
    new LinkedHashMap<>(counts)
        .forEach((key, count) ->
            rows.add(
                RankedRow.newBuilder()
                    .setRank(rows.size() + 1L)
                    .setKey(ByteString.copyFromUtf8(key))
                    .setCount(count)
                    .build()));
    hours.put(hour(before), new Hour(revision, rows));
  }

  /** Moves the latest final hour to {@code hoursLater} hours after {@link #LATEST}. */
  void advance(int hoursLater) {
    latest = hour(-hoursLater);
  }

  void expireHoursBefore(int before) {
    retainedFrom = hour(before);
    hours.headMap(retainedFrom).clear();
  }

  /** Sets or removes the key TTL. The server's clock is 1,000 hours after {@link #LATEST}. */
  void setKeyTtl(@Nullable Duration ttl) {
    keyTtl = ttl;
  }

  /** Replaces the namespace with an empty one of the same name. */
  void replaceNamespace() {
    uid.incrementAndGet();
    hours.headMap(LATEST).clear();
  }

  /** Restores an empty snapshot of the namespace. */
  void restoreNamespace() {
    replacesUid = uid.get();
    replaceNamespace();
  }

  /** Deletes the namespace, and restores an empty backup of the first one. */
  void restoreDeletedNamespace() {
    replacesUid = 0;
    originUid = 1;
    replaceNamespace();
  }

  /** Deletes the metric and creates it again. */
  void recreateMetric() {
    deletions.incrementAndGet();
    hours.headMap(LATEST).clear();
  }

  /** Fails the next {@code pages} requests that have a page token with an expired cursor. */
  void expireCursors(int pages) {
    cursorsToExpire.set(pages);
  }

  ServerConnection connection() {
    return ServerConnection.to(
        new HostPort("127.0.0.1", server.getPort()), Timeouts.DEFAULT, Login.NONE);
  }

  @Override
  public void close() {
    server.shutdownNow();
  }

  private AnswerLabel label(long start, long revision) {
    return AnswerLabel.newBuilder()
        .setStartTime(ProtoTimes.timestamp(start))
        .setEndTime(ProtoTimes.timestamp(WindowLevel.HOUR.end(start)))
        .setAsOfTime(ProtoTimes.timestamp(LATEST + 1_000 * 3_600_000L))
        .setFinal(true)
        .setRevision(revision)
        .build();
  }

  private static <T> void reply(StreamObserver<T> observer, T reply) {
    observer.onNext(reply);
    observer.onCompleted();
  }

  private final class Admin extends AdminServiceGrpc.AdminServiceImplBase {
    @Override
    public void watchEvents(
        WatchEventsRequest request, StreamObserver<WatchEventsResponse> observer) {
      observer.onNext(WatchEventsResponse.newBuilder().setResumeToken("start").build());
    }

    @Override
    public void getNamespace(
        GetNamespaceRequest request, StreamObserver<GetNamespaceResponse> observer) {
      NamespaceDefinition.Builder namespace =
          NamespaceDefinition.newBuilder()
              .setName(request.getName())
              .setUid(uid.get())
              .setReplacesUid(replacesUid)
              .putDeletedMetrics("clicks", deletions.get())
              .addMetrics(MetricDefinition.newBuilder().setName("clicks").addLabels("country"));
      if (originUid != 0) {
        namespace.getRestoredFromBuilder().addUids(originUid);
      }
      @Nullable Duration ttl = keyTtl;
      if (ttl != null) {
        namespace.setKeyTtlMillis(ttl.toMillis());
      }
      reply(observer, GetNamespaceResponse.newBuilder().setNamespace(namespace).build());
    }
  }

  /** The first two characters of a key are its label value. Pages have one row. */
  private final class Filtered extends QueryServiceGrpc.QueryServiceImplBase {
    @Override
    public void query(QueryRequest request, StreamObserver<QueryResponse> observer) {
      if (request.getStepValue() != 0) {
        QueryResponse.Builder series = QueryResponse.newBuilder();
        hours
            .subMap(
                ProtoTimes.millis(request.getWindow().getStartTime()),
                ProtoTimes.millis(request.getWindow().getEndTime()))
            .forEach((start, hour) ->
                series
                    .getTotalBuilder()
                    .addRowsBuilder()
                    .setStartTime(ProtoTimes.timestamp(start))
                    .setCount(hour.rows().stream().mapToLong(RankedRow::getCount).sum()));
        reply(observer, series.build());
        return;
      }
      long start = ProtoTimes.millis(request.getWindow().getTime());
      Hour hour = hours.getOrDefault(start, new Hour(0, List.of()));
      List<RankedRow> rows =
          hour.rows().stream()
              .filter(row ->
                  FilterText.accepts(
                      request.getWhere(0), row.getKey().toStringUtf8().substring(0, 2)))
              .toList();
      int index = request.getPageToken().isEmpty() ? 0 : Integer.parseInt(request.getPageToken());
      QueryResponse.Builder response =
          QueryResponse.newBuilder().setLabel(label(start, hour.revision()));
      if (index < rows.size()) {
        response
            .getTotalBuilder()
            .addRowsBuilder()
            .setRank(index + 1L)
            .setKey(rows.get(index).getKey())
            .setCount(rows.get(index).getCount());
      }
      reply(
          observer,
          response
              .setNextPageToken(index + 1 < rows.size() ? Integer.toString(index + 1) : "")
              .build());
    }
  }

  private final class Ranking extends TopKServiceGrpc.TopKServiceImplBase {
    @Override
    public void getTopK(GetTopKRequest request, StreamObserver<GetTopKResponse> observer) {
      long start =
          request.getWindow().hasTime() ? ProtoTimes.millis(request.getWindow().getTime()) : latest;
      if (start < retainedFrom) {
        observer.onError(
            Errors.of(
                Status.Code.NOT_FOUND,
                ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED,
                "window: gone",
                Map.of("keptFromMillis", Long.toString(retainedFrom))));
        return;
      }
      Hour hour = hours.getOrDefault(start, new Hour(0, List.of()));
      GetTopKResponse.Builder response =
          GetTopKResponse.newBuilder().setLabel(label(start, hour.revision()));
      hour.rows().stream()
          .limit(request.getK())
          .forEach(row -> response.addItems(RankedKey.newBuilder().setKey(row.getKey())));
      @Nullable Long previous = hours.lowerKey(start);
      if (previous != null) {
        response.setPreviousStartTime(ProtoTimes.timestamp(previous));
      }
      reply(observer, response.build());
    }

    @Override
    public void listRanking(
        ListRankingRequest request, StreamObserver<ListRankingResponse> observer) {
      int from = request.getPageToken().isEmpty() ? 0 : Integer.parseInt(request.getPageToken());
      if (from > 0 && cursorsToExpire.getAndDecrement() > 0) {
        observer.onError(
            Errors.of(
                Status.Code.FAILED_PRECONDITION,
                ErrorReason.ERROR_REASON_CURSOR_EXPIRED,
                "page_token: expired"));
        return;
      }
      long start = ProtoTimes.millis(request.getWindow().getTime());
      Hour hour = hours.getOrDefault(start, new Hour(0, List.of()));
      int to = Math.min(from + PAGE_SIZE, hour.rows().size());
      reply(
          observer,
          ListRankingResponse.newBuilder()
              .setLabel(label(start, hour.revision()))
              .addAllRows(hour.rows().subList(from, to))
              .setNextPageToken(to < hour.rows().size() ? Integer.toString(to) : "")
              .build());
    }
  }
}
