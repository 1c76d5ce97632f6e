package org.tallyring.systemtests.cluster;

import static org.awaitility.Awaitility.await;

import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.ListBookiesRequest;
import org.tallyring.proto.v1.Topology;
import org.tallyring.systemtests.driver.ClusterApi;

/** Polls the aggregators and ZooKeeper servers of a {@link ProcessCluster} until it is ready. */
final class ClusterReadiness {

  static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  /** On a saturated machine, a hand-off takes seconds, and a shard takes one range at a time. */
  private static final Duration BALANCE_TIMEOUT = Duration.ofMinutes(6);

  private final ClusterLayout layout;
  private final EnsemblePorts zookeepers;
  private final List<ClusterApi> aggregators;

  ClusterReadiness(ClusterLayout layout, List<ClusterApi> aggregators) {
    this.layout = layout;
    this.zookeepers = layout.zookeepers();
    this.aggregators = aggregators;
  }

  String awaitZooKeeperLeader() {
    return await("a leader of " + zookeepers.names())
        .atMost(START_TIMEOUT)
        .until(
            () ->
                zookeepers
                    .numbers()
                    .filter(number -> ZooKeeperStatus.isLeader(zookeepers.clientPort(number)))
                    .mapToObj(number -> zookeepers.names().get(number - 1))
                    .findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  void awaitComplete(List<String> shards, Callable<Boolean> hasProcessEnded) {
    await("all ranges to be served by " + shards)
        .pollInterval(Duration.ofMillis(100))
        .atMost(BALANCE_TIMEOUT)
        .failFast("a process ended", hasProcessEnded)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() ->
            aggregators.stream().allMatch(api -> isComplete(api.topology(), shards))
                && (!layout.isOfNodes() || isStorageComplete()));
  }

  private static boolean isComplete(Topology topology, List<String> shards) {
    return topology.getShardsCount() == shards.size()
        && topology.getRangesCount() > 0
        && topology.getRangesList().stream()
            .allMatch(range -> range.getServing() && range.getOwner().equals(range.getAssigned()));
  }

  /** A resumed node can serve ranges before its voter and its bookie are back. */
  private boolean isStorageComplete() {
    return zookeepers.numbers().map(zookeepers::clientPort).allMatch(ZooKeeperStatus::isInQuorum)
        && api()
            .admin()
            .listBookies(ListBookiesRequest.getDefaultInstance())
            .getBookiesList()
            .stream()
            .allMatch(bookie -> bookie.getState() == BookieState.BOOKIE_STATE_WRITABLE);
  }

  void awaitRepairs() {
    await("the bookies to repair their replicas")
        .atMost(START_TIMEOUT)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(
            () -> api().admin().listBookies(ListBookiesRequest.getDefaultInstance()),
            all -> all.getBookiesList().stream().allMatch(each -> each.getProblem().isEmpty()));
  }

  private ClusterApi api() {
    return aggregators.get(0);
  }
}
