package org.tallyring.transport.channel;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.protobuf.Empty;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.tallyring.transport.thread.TimerThread;

/**
 * Closes a connection that a NAT or firewall has dropped silently while it was idle. Keepalive
 * pings would take at least 10 s to notice.
 *
 * <p>If the first message after an idle period gets no prompt response, the server is probed on
 * that connection and on a new one. The old connection is dead if only the new one responds. A
 * paused server responds on both or on neither, so its calls continue. Thread-safe.
 */
final class IdleCheck implements ClientInterceptor {

  /** How long the connection has to respond, both before the probes and after the new one's. */
  private static final Duration GRACE = Duration.ofMillis(150);

  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(10);

  /** Any response will do, so this module needs no dependency for the health messages. */
  private static final MethodDescriptor<Empty, Empty> PROBE =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(Empty.getDefaultInstance()),
              ProtoUtils.marshaller(Empty.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("grpc.health.v1.Health/Check")
          .build();

  /** The statuses that a call can end with although the server sent nothing. */
  private static final Set<Status.Code> NO_RESPONSE =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.CANCELLED);

  private final String address;
  private final long idleNanos;
  private final TimerThread timer;
  private final Supplier<ManagedChannel> newChannel;
  private final AtomicBoolean checking = new AtomicBoolean();
  private volatile @Nullable ManagedChannel watched;
  private volatile long receivedAt = System.nanoTime();

  /**
   * @param idle the time without a response after which the connection is checked
   * @param newChannel opens another channel to the same address
   */
  IdleCheck(String address, Duration idle, TimerThread timer, Supplier<ManagedChannel> newChannel) {
    this.address = address;
    this.timer = timer;
    this.newChannel = newChannel;
    idleNanos = idle.toNanos();
  }

  /** Sets the channel that has this interceptor. */
  void watch(ManagedChannel channel) {
    watched = channel;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onMessage(R message) {
                receivedAt = System.nanoTime();
                super.onMessage(message);
              }

              @Override
              public void onClose(Status status, Metadata trailers) {
                if (!NO_RESPONSE.contains(status.getCode())) {
                  receivedAt = System.nanoTime();
                }
                super.onClose(status, trailers);
              }
            },
            headers);
      }

      @Override
      public void sendMessage(Q message) {
        checkIfIdle();
        super.sendMessage(message);
      }
    };
  }

  private void checkIfIdle() {
    long last = receivedAt;
    ManagedChannel channel = watched;
    if (System.nanoTime() - last >= idleNanos
        && channel != null
        && channel.getState(false) == ConnectivityState.READY
        && checking.compareAndSet(false, true)) {
      var _ =
          after(GRACE.toNanos())
              .thenCompose(ignored ->
                  isSilent(channel, last)
                      ? compare(channel, last)
                      : CompletableFuture.completedFuture(null))
              .whenComplete((ignored, failure) -> checking.set(false));
    }
  }

  private boolean isSilent(ManagedChannel channel, long since) {
    return receivedAt == since && !channel.isShutdown();
  }

  private CompletableFuture<Void> compare(ManagedChannel channel, long since) {
    // Its response passes this interceptor. A slow call alone says nothing about the connection.
    var _ = probe(channel);
    ManagedChannel other = newChannel.get();
    long startedAt = System.nanoTime();
    return probe(other)
        .thenCompose(responded -> {
          other.shutdownNow();
          // A server that was slow on the new connection gets as long again on the old one.
          return !responded
              ? CompletableFuture.completedFuture(null)
              : after(Math.max(GRACE.toNanos(), System.nanoTime() - startedAt))
                  .thenRun(() -> closeIfSilent(channel, since));
        });
  }

  private void closeIfSilent(ManagedChannel channel, long since) {
    if (isSilent(channel, since)) {
      // First, because starting the logger can take seconds.
      channel.shutdownNow();
      LoggerFactory.getLogger(IdleCheck.class)
          .info(
              "Replacing the idle connection to {}: the server responds only on a new one. A NAT"
                  + " or firewall has probably dropped it.",
              address);
    }
  }

  /** Completes with whether the server has responded. */
  private static CompletableFuture<Boolean> probe(Channel channel) {
    CompletableFuture<Boolean> responded = new CompletableFuture<>();
    ClientCall<Empty, Empty> call =
        channel.newCall(
            PROBE, CallOptions.DEFAULT.withDeadlineAfter(PROBE_TIMEOUT.toNanos(), NANOSECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            responded.complete(!NO_RESPONSE.contains(status.getCode()));
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(Empty.getDefaultInstance());
    call.halfClose();
    return responded;
  }

  private CompletableFuture<Void> after(long nanos) {
    CompletableFuture<Void> passed = new CompletableFuture<>();
    timer.onTimeout(passed, Duration.ofNanos(nanos), () -> passed.complete(null));
    return passed;
  }
}
