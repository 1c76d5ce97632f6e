package org.tallyring.shardserver.status;

import static org.tallyring.rpc.call.Blocking.await;

import io.grpc.Status;
import io.grpc.Status.Code;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.GetStatusRequest;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.peer.ShardParts;

/**
 * Collects the observations for a status. Each source may fail or hang, since that is when a status
 * is needed. Blocks.
 */
public final class StatusReports {

  private static final long TIMEOUT_SECONDS = 3;

  /** How long nodes have to report their voters, which saves a TLS handshake for each probe. */
  private static final Duration VOTER_REPORT_WAIT = Duration.ofMillis(400);

  /** The shard that collects. */
  public record Observer(
      String cluster,
      String shardId,
      boolean standalone,
      Supplier<GetStatusResponse> localStatus,
      Supplier<Map<String, Integer>> probation) {}

  private final Observer observer;
  private final Coordination coordination;

  private final RegisteredBookies bookies;
  private final InstantSource clock;

  public StatusReports(
      Observer observer,
      Coordination coordination,
      RegisteredBookies bookies,
      InstantSource clock) {
    this.observer = observer;
    this.coordination = coordination;

    this.bookies = bookies;
    this.clock = clock;
  }

  /** What only this shard knows. */
  public GetStatusResponse part(GetStatusRequest request) {
    return observer.localStatus.get().toBuilder()
        .addAllServingVoters(coordination.servingLocally())
        .build();
  }

  public GetStatusResponse merge(
      GetStatusRequest request, ShardParts<GetStatusRequest, GetStatusResponse> parts) {
    ClusterView view = coordination.watch().view();
    var reports =
        Blocking.fork(
            () -> parts.from(id -> true, request, TIMEOUT_SECONDS, StatusReports::ifAlive));
    var listed = Blocking.fork(this::listBookies);
    var disks = Blocking.fork(() -> await(bookies.disks(await(listed))));
    Set<String> voters = servingVoters(Blocking.awaitOr(reports, VOTER_REPORT_WAIT, Map.of()));
    Map<String, Boolean> zooKeeper = await(coordination.probeServers(voters));
    Map<String, GetStatusResponse> byShard = await(reports);
    Map<String, DiskSpace> byBookie = await(disks);
    Observations seen =
        new Observations(
            observer.shardId,
            observer.standalone,
            clock.millis(),
            view,
            isConnected(),
            byShard,
            await(listed),
            byBookie,
            zooKeeper,
            observer.probation.get());
    return SurvivalCheck.addTo(Diagnosis.of(observer.cluster, seen), seen);
  }

  private static Set<String> servingVoters(Map<String, GetStatusResponse> reports) {
    return reports.values().stream()
        .flatMap(report -> report.getServingVotersList().stream())
        .collect(Collectors.toSet());
  }

  private boolean isConnected() {
    return coordination.sessionState() == SessionState.CONNECTED;
  }

  private List<Bookie> listBookies() {
    return isConnected()
        ? Blocking.awaitOr(bookies.list(), Duration.ofSeconds(TIMEOUT_SECONDS), List.of())
        : List.of();
  }

  /** A shard at its call limit is alive. Any other failure omits its report. */
  private static @Nullable GetStatusResponse ifAlive(RuntimeException failure) {
    return Status.fromThrowable(failure).getCode() == Code.RESOURCE_EXHAUSTED
        ? GetStatusResponse.getDefaultInstance()
        : null;
  }
}
