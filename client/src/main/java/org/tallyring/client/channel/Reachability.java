package org.tallyring.client;

import com.google.protobuf.Empty;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;

/**
 * Distinguishes a stalled server from a slow call, by sending health checks while calls wait.
 * gRPC's keepalive cannot, because it pings at most every 10 s. Confined to the loop.
 */
final class StallDetector {

  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);

  /** Any response will do, so the client needs no dependency for the health messages. */
  private static final MethodDescriptor<Empty, Empty> PROBE =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(Empty.getDefaultInstance()),
              ProtoUtils.marshaller(Empty.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("grpc.health.v1.Health/Check")
          .build();

  private final ShardChannels channels;
  private final EventLoop loop;
  private final Set<String> probing = new HashSet<>();
  private final Map<String, Long> silentSince = new HashMap<>();

  StallDetector(ShardChannels channels, EventLoop loop) {
    this.channels = channels;
    this.loop = loop;
  }

  /** Runs {@code leave} once if the server of a waiting call stalls, unless all servers have. */
  void monitor(String address, List<String> servers, BooleanSupplier waiting, Runnable leave) {
    if (servers.size() > 1) {
      loop.schedule(() -> check(address, servers, waiting, leave), INTERVAL);
    }
  }

  private void check(
      String address, List<String> servers, BooleanSupplier waiting, Runnable leave) {
    if (!waiting.getAsBoolean()) {
      return;
    }
    if (isStalled(address) && !servers.stream().allMatch(this::isStalled)) {
      leave.run();
    } else {
      probe(address);
      monitor(address, servers, waiting, leave);
    }
  }

  /** Whether a probe is overdue. Such a server is probed again, to detect its return. */
  boolean isStalled(String address) {
    Long since = silentSince.get(address);
    if (since == null) {
      return false;
    }
    probe(address);
    return loop.nanoTime() - since >= PROBE_TIMEOUT.toNanos();
  }

  private void probe(String address) {
    if (!probing.add(address)) {
      return;
    }
    silentSince.putIfAbsent(address, loop.nanoTime());
    ClientCalls.asyncUnaryCall(
        channels.channel(address).newCall(PROBE, CallOptions.DEFAULT),
        Empty.getDefaultInstance(),
        new StreamObserver<>() {
          @Override
          public void onNext(Empty response) {}

          @Override
          public void onError(Throwable failure) {
            loop.execute(() -> probed(address, Status.fromThrowable(failure)));
          }

          @Override
          public void onCompleted() {
            loop.execute(() -> probed(address, Status.OK));
          }
        });
  }

  private void probed(String address, Status status) {
    if (status.getCode() != Status.Code.UNAVAILABLE) {
      silentSince.remove(address);
    }
    loop.schedule(() -> probing.remove(address), INTERVAL);
  }
}
