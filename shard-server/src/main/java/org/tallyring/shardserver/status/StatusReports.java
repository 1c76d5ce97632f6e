package org.tallyring.shardserver.status;

import io.grpc.Status;
import io.grpc.Status.Code;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.GetStatusRequest;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.PeerChannels;

/**
 * Collects the observations for a status. Each source may fail or hang, since that is when a status
 * is needed. Thread-safe and non-blocking.
 */
public final class StatusReports {

  private static final long TIMEOUT_SECONDS = 3;

  /** How long nodes have to report their voters, which saves a TLS handshake for each probe. */
  private static final long VOTER_REPORT_MILLIS = 400;

  /** The shard that collects. */
  public record Observer(
      String cluster,
      String shardId,
      boolean standalone,
      Supplier<GetStatusResponse> localStatus,
      Supplier<Map<String, Integer>> probation) {}

  private final Observer observer;
  private final Coordination coordination;
  private final PeerChannels peers;
  private final RegisteredBookies bookies;
  private final InstantSource clock;

  public StatusReports(
      Observer observer,
      Coordination coordination,
      PeerChannels peers,
      RegisteredBookies bookies,
      InstantSource clock) {
    this.observer = observer;
    this.coordination = coordination;
    this.peers = peers;
    this.bookies = bookies;
    this.clock = clock;
  }

  public CompletableFuture<GetStatusResponse> read(GetStatusRequest request) {
    if (request.getLocalOnly()) {
      return CompletableFuture.completedFuture(
          observer.localStatus.get().toBuilder()
              .addAllServingVoters(coordination.servingLocally())
              .build());
    }
    ClusterView view = coordination.watch().view();
    CompletableFuture<Map<String, GetStatusResponse>> reports =
        Calls.toEach(
            view.members().keySet(), id -> query(Objects.requireNonNull(view.members().get(id))));
    CompletableFuture<Map<String, Boolean>> zooKeeper =
        reports
            .thenApply(StatusReports::servingVoters)
            .completeOnTimeout(Set.of(), VOTER_REPORT_MILLIS, TimeUnit.MILLISECONDS)
            .thenCompose(coordination::probeServers);
    CompletableFuture<List<Bookie>> listed = listBookies();
    CompletableFuture<Map<String, DiskSpace>> disks = listed.thenCompose(bookies::disks);
    return CompletableFuture.allOf(reports, zooKeeper, disks)
        .thenApply(done ->
            new Observations(
                observer.shardId,
                observer.standalone,
                clock.millis(),
                view,
                isConnected(),
                reports.join(),
                listed.join(),
                disks.join(),
                zooKeeper.join(),
                observer.probation.get()))
        .thenApply(seen -> SurvivalCheck.addTo(Diagnosis.of(observer.cluster, seen), seen));
  }

  private static Set<String> servingVoters(Map<String, GetStatusResponse> reports) {
    return reports.values().stream()
        .flatMap(report -> report.getServingVotersList().stream())
        .collect(Collectors.toSet());
  }

  private boolean isConnected() {
    return coordination.sessionState() == SessionState.CONNECTED;
  }

  private CompletableFuture<List<Bookie>> listBookies() {
    return isConnected()
        ? bookies
            .list()
            .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .exceptionally(failure -> List.of())
        : CompletableFuture.completedFuture(List.of());
  }

  /** Completes with null if the shard does not respond. A shard at its call limit is alive. */
  private CompletableFuture<@Nullable GetStatusResponse> query(Member shard) {
    GetStatusRequest request = GetStatusRequest.newBuilder().setLocalOnly(true).build();
    CompletableFuture<GetStatusResponse> report =
        shard.getId().equals(observer.shardId)
            ? read(request)
            : peers.call(shard, AdminServiceGrpc.getGetStatusMethod(), request, TIMEOUT_SECONDS);
    return report.handle((status, failure) ->
        failure != null && Status.fromThrowable(failure).getCode() == Code.RESOURCE_EXHAUSTED
            ? GetStatusResponse.getDefaultInstance()
            : status);
  }
}
