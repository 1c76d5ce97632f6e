package org.tallyring.aggregator.route;

import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.route.ShardCalls.Retry;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;

/**
 * Routes writes. For a unary one, a shard in this process comes first: it is called directly, and
 * forwards the parts of all requests on one stream per owner. Without one, a single increment goes
 * to its owner.
 *
 * <p>While an owner is silent, its writes rotate over the other shards, because only the link from
 * this machine may be down. Thread-safe and never blocking.
 */
public final class RecordCalls {

  private final Cluster cluster;
  private final ShardCalls calls;
  private volatile BooleanSupplier isolated = () -> false;

  public RecordCalls(Cluster cluster, ShardCalls calls) {
    this.cluster = cluster;
    this.calls = calls;
  }

  /** Rejects unary writes while a condition holds, so that their senders can use another node. */
  public void rejectWhile(BooleanSupplier isolated) {
    this.isolated = isolated;
  }

  /** Records a request. Once sent, it fails over to another shard only if it has a request id. */
  public CompletableFuture<RecordResponse> record(RecordRequest request, Duration timeout) {
    if (isolated.getAsBoolean()) {
      return CompletableFuture.failedFuture(
          Errors.retryable(
              Status.Code.UNAVAILABLE,
              ErrorReason.ERROR_REASON_NOT_READY,
              "this node reaches no other node, and has not started the write; retry at another node",
              ShardCalls.RETRY_DELAY));
    }
    Deadline deadline = Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
    Retry retry = request.getRequestId().isEmpty() ? Retry.UNSAFE : Retry.SAFE;
    return Failover.inOrder(
        calls.hasSilentShard() ? null : calls.ownAddress(),
        () -> route(request),
        retry,
        (address, resent) -> {
          RecordRequest sent = resent ? Marks.resent(request) : request;
          long nanos = deadline.timeRemaining(TimeUnit.NANOSECONDS);
          return calls.to(
              address, CounterServiceGrpc.getRecordMethod(), sent, Duration.ofNanos(nanos));
        });
  }

  /**
   * Returns the shard for a stream of batches, or null if no live shard is known. The owner comes
   * first, because any other shard forwards only one batch of a range at a time.
   *
   * @param rangeId the range of the first batch; the Java client sends one owner's ranges per
   *     stream
   */
  public @Nullable String streamAddress(int rangeId) {
    TopologySnapshot topology = cluster.topology();
    String owner = rangeId < 0 ? null : topology.ownerAddress(rangeId);
    if (owner != null && !calls.isSilent(owner)) {
      return owner;
    }
    String own = calls.ownAddress();
    return own != null ? own : calls.anyAddress();
  }

  /** Returns the live shards in the order in which to try them. */
  private List<String> route(RecordRequest request) {
    List<String> addresses = calls.rotatedAddresses();
    String owner = owner(request);
    List<String> silent = new ArrayList<>(addresses);
    silent.removeIf(address -> !calls.isSilent(address));
    if (owner == null ? silent.isEmpty() : !silent.contains(owner)) {
      String own = calls.ownAddress();
      String first = own != null ? own : owner;
      if (addresses.remove(first)) {
        addresses.add(0, first);
      }
    }
    addresses.removeAll(silent);
    addresses.addAll(silent);
    return addresses;
  }

  private @Nullable String owner(RecordRequest request) {
    String namespace =
        request.getNamespace().isEmpty() ? Namespaces.DEFAULT : request.getNamespace();
    return request.getIncrementsCount() == 1
        ? cluster
            .topology()
            .ownerAddress(namespace, request.getIncrements(0).getKey().toByteArray())
        : null;
  }
}
