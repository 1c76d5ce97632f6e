package org.tallyring.shardserver.grpc;

import static org.tallyring.rpc.call.Blocking.await;

import io.grpc.Status.Code;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.IntStream;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.CancelDrainRequest;
import org.tallyring.proto.v1.CancelDrainResponse;
import org.tallyring.proto.v1.DrainShardRequest;
import org.tallyring.proto.v1.DrainShardResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MoveReason;
import org.tallyring.proto.v1.RangeMove;
import org.tallyring.proto.v1.RebalanceRequest;
import org.tallyring.proto.v1.RebalanceResponse;
import org.tallyring.shardserver.controller.Drains;
import org.tallyring.shardserver.controller.Rebalancer;
import org.tallyring.shardserver.controller.Rebalancer.Rebalancing;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.topology.planning.Move;

/** Serves the AdminService calls for range placement: drain and rebalance. Blocks. */
record PlacementEndpoint(String shardId, ClusterWatch watch, Drains drains, Rebalancer rebalancer) {

  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  DrainShardResponse drain(DrainShardRequest request) {
    int left = await(drains.add(request.getShardId()));
    return DrainShardResponse.newBuilder().setRangesLeft(left).build();
  }

  CancelDrainResponse cancelDrain(CancelDrainRequest request) {
    boolean removed = await(drains.remove(request.getShardId()));
    return CancelDrainResponse.newBuilder().setCancelled(removed).build();
  }

  /** Returns the controller, unless it is this shard. */
  Optional<Member> controller() {
    ClusterView view = watch.view();
    if (view.controller().equals(shardId)) {
      return Optional.empty();
    }
    Member controller = view.members().get(view.controller());
    if (controller == null) {
      throw Errors.retryable(
          Code.UNAVAILABLE,
          ErrorReason.ERROR_REASON_NOT_READY,
          "cannot rebalance: no controller is elected. Retry",
          RETRY_DELAY);
    }
    return Optional.of(controller);
  }

  RebalanceResponse rebalance(RebalanceRequest request) {
    Rebalancing outcome = await(rebalancer.rebalance(request.getDryRun()));
    RebalanceResponse.Builder response =
        RebalanceResponse.newBuilder()
            .setRangesMoving(outcome.moving())
            .setLoadsKnown(outcome.loadsKnown());
    for (Move move : outcome.plan().moves()) {
      response.addMoves(
          RangeMove.newBuilder()
              .setRangeId(move.rangeId())
              .setFrom(move.from())
              .setTo(move.to())
              .setReason(MoveReason.valueOf("MOVE_REASON_" + move.reason())));
    }
    IntStream.range(0, outcome.decisions().size())
        .boxed()
        .sorted(Comparator.reverseOrder())
        .forEach(i -> response.addDecisions(outcome.decisions().get(i)));
    return response.build();
  }
}
