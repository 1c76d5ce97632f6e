package org.tallyring.shardserver.write;

import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.peer.PeerChannels;

/** Forwards batches to the shards that own their ranges. Thread-safe. */
public final class Forwarding {

  private static final long TIMEOUT_CHECK_SECONDS = 1;

  private final Map<String, ForwardingStream> streams = new ConcurrentHashMap<>();
  private final PeerChannels peers;
  private final ScheduledExecutorService scheduler;
  private final AtomicBoolean timeoutChecksStarted = new AtomicBoolean();

  /**
   * Opens streams on demand.
   *
   * @param scheduler runs the timeout checks
   */
  public Forwarding(PeerChannels peers, ScheduledExecutorService scheduler) {
    this.peers = peers;
    this.scheduler = scheduler;
  }

  /** Started lazily, because most shards never forward anything. */
  private void startTimeoutChecks() {
    if (!timeoutChecksStarted.get() && timeoutChecksStarted.compareAndSet(false, true)) {
      var _ =
          scheduler.scheduleWithFixedDelay(
              () -> streams.values().forEach(ForwardingStream::checkTimeouts),
              TIMEOUT_CHECK_SECONDS,
              TIMEOUT_CHECK_SECONDS,
              TimeUnit.SECONDS);
    }
  }

  /** Forwards a batch to the shard at an address; the future never fails. */
  CompletableFuture<RecordStreamResponse.Builder> send(
      String address, ByteString session, ReceivedBatch batch, @Nullable Deadline deadline) {
    startTimeoutChecks();
    return streams
        .computeIfAbsent(
            address,
            // Responses are only relayed, so a direct executor is enough.
            to ->
                new ForwardingStream(
                    to, () -> peers.rangeStreams(to).withExecutor(Runnable::run), System::nanoTime))
        .send(session, batch, deadline);
  }
}
