package org.tallyring.console.connection;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.AbstractBlockingStub;
import io.grpc.stub.StreamObserver;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.credential.Credentials;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;

/**
 * A connection to the server that the command line names, usually an aggregator. Used by one
 * thread.
 *
 * <p>A person waits for the answer, so {@link #call} gives up soon, and says whether nobody answers
 * there or somebody answered with an error. {@link #callWithin} is for what must not be given up
 * lightly.
 */
public final class ServerConnection implements AutoCloseable {

  /**
   * After how long without a word a server is asked whether it is still there. Shards permit a ping
   * every 10 s; an aggregator answers them all.
   */
  private static final long PING_SECONDS = 30;

  private static final long PING_ANSWER_SECONDS = 10;

  /** How long {@link #call} repeats what the server says will work in a moment. */
  private static final Duration PASSING_LIMIT = Duration.ofSeconds(3);

  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  /** How long something that does not speak gRPC may be a server that is just starting. */
  private static final Duration STARTING_LIMIT = Duration.ofSeconds(1);

  /** What an attempt gets although time is up, so that it ends with what is wrong. */
  private static final Duration LAST_ATTEMPT = Duration.ofSeconds(1);

  /** 10,000 keys of the greatest length, and their counts. */
  private static final int MAX_INBOUND_BYTES = 16 << 20;

  /** gRPC-Web gets this fraction of the connect timeout before a channel is tried. */
  private static final int GRPC_WEB_TIMEOUT_DIVISOR = 10;

  private final HostPort server;
  private final Timeouts timeouts;
  private final Login login;
  private final LazyChannel channel;

  /** Null once a call has fallen back to the channel. */
  private @Nullable GrpcWebInterceptor grpcWeb;

  private ServerConnection(
      HostPort server,
      Timeouts timeouts,
      Login login,
      LazyChannel channel,
      GrpcWebInterceptor grpcWeb) {
    this.server = server;
    this.timeouts = timeouts;
    this.login = login;
    this.channel = channel;
    this.grpcWeb = grpcWeb;
  }

  /**
   * A connection that is made at the first call, and given up as {@code timeouts} says.
   *
   * @throws CliException if a file of the login cannot be used
   */
  public static ServerConnection to(HostPort server, Timeouts timeouts, Login login) {
    Credentials credentials = login.credentials();
    return new ServerConnection(
        server,
        timeouts,
        login,
        new LazyChannel(server.toString(), () -> channel(server, credentials)),
        new GrpcWebInterceptor(
            new GrpcWebConnection(
                server,
                timeouts.connection().dividedBy(GRPC_WEB_TIMEOUT_DIVISOR),
                credentials,
                MAX_INBOUND_BYTES)));
  }

  private static ManagedChannel channel(HostPort server, Credentials credentials) {
    return Grpc.newChannelBuilder(server.toString(), credentials.forChannel())
        .maxInboundMessageSize(MAX_INBOUND_BYTES)
        .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(PING_ANSWER_SECONDS, TimeUnit.SECONDS)
        .disableRetry()
        .build();
  }

  /** The channel, to make stubs of. */
  public Channel channel() {
    return channel;
  }

  /**
   * Makes a call.
   *
   * @throws CliException if nobody answers within seconds, or the answer is an error
   */
  public <S extends AbstractBlockingStub<S>, T> T call(S stub, Function<S, T> rpc) {
    if (grpcWeb != null) {
      try {
        return rpc.apply(stub.withInterceptors(grpcWeb));
      } catch (StatusRuntimeException notThisWay) {
        grpcWeb.close();
        grpcWeb = null;
      }
    }
    awaitConnected(timeouts.connection());
    long giveUpAt = System.nanoTime() + PASSING_LIMIT.toNanos();
    while (true) {
      try {
        return rpc.apply(withDeadline(stub, timeouts.answer()));
      } catch (StatusRuntimeException e) {
        if (Errors.retryDelayOf(e).isEmpty() || System.nanoTime() - giveUpAt >= 0) {
          throw ErrorAdvice.of(server, e);
        }
        pause(Errors.retryDelayOf(e).orElse(RETRY_DELAY));
      }
    }
  }

  /** Makes a call of the admin service, as {@link #call}. */
  public <T> T admin(Function<AdminServiceBlockingStub, T> rpc) {
    return call(AdminServiceGrpc.newBlockingStub(channel), rpc);
  }

  /**
   * Makes a call that may be repeated without harm, again and again until it is answered.
   *
   * @param limit after how long to give up
   * @param onWaiting told once, when it does not work at once, why
   * @throws CliException if the answer is an error that will not pass, or none came in time
   */
  public <S extends AbstractBlockingStub<S>, T> T callWithin(
      Duration limit, S stub, Function<S, T> rpc, Consumer<CliException> onWaiting) {
    long giveUpAt = System.nanoTime() + limit.toNanos();
    boolean told = false;
    while (true) {
      Duration left = Duration.ofNanos(giveUpAt - System.nanoTime());
      CliException failure;
      try {
        awaitConnected(shorter(longer(left, LAST_ATTEMPT), timeouts.connection()));
        return rpc.apply(withDeadline(stub, shorter(left, timeouts.answer())));
      } catch (StatusRuntimeException e) {
        failure = ErrorAdvice.of(server, e);
        if (!ErrorAdvice.mayPass(e)) {
          throw failure;
        }
      } catch (CliException unreachable) {
        failure = unreachable;
      }
      if (!told) {
        told = true;
        onWaiting.accept(failure);
      }
      if (System.nanoTime() - giveUpAt >= 0) {
        throw failure;
      }
      pause(RETRY_DELAY);
    }
  }

  /**
   * Takes the answers of a stream as they come, without a limit of time. When the server goes away
   * the call is made again, for ever, as soon as it is back.
   *
   * @param rpc makes the call, going on where the answers taken so far ended
   * @param take takes an answer
   * @param onWaiting told when the server goes away, why
   * @throws CliException if nobody answers at first, or the stream ends with an error that will not
   *     pass
   */
  public <T> void follow(
      Supplier<Iterator<T>> rpc, Consumer<T> take, Consumer<CliException> onWaiting) {
    boolean taken = false;
    boolean told = true;
    while (true) {
      CliException failure;
      try {
        awaitConnected(timeouts.connection());
        Iterator<T> answers = rpc.get();
        while (answers.hasNext()) {
          take.accept(answers.next());
          taken = true;
          told = false;
        }
        return;
      } catch (StatusRuntimeException e) {
        failure = ErrorAdvice.of(server, e);
        if (!ErrorAdvice.mayPass(e)) {
          throw failure;
        }
      } catch (CliException unreachable) {
        failure = unreachable;
      }
      if (!taken) {
        throw failure;
      }
      if (!told) {
        told = true;
        onWaiting.accept(failure);
      }
      pause(RETRY_DELAY);
    }
  }

  /**
   * Takes the answers of a call that may take long and is not repeated.
   *
   * @throws CliException if nobody answers within seconds, or the answer is an error
   */
  public <T> void read(Supplier<Iterator<T>> rpc, Consumer<T> take) {
    awaitConnected(timeouts.connection());
    try {
      rpc.get().forEachRemaining(take);
    } catch (StatusRuntimeException e) {
      throw ErrorAdvice.of(server, e);
    }
  }

  /**
   * Begins a call in which one message is answered after the other.
   *
   * @throws CliException if nobody answers within seconds
   */
  public <Q, R> Exchange<Q, R> exchange(Function<StreamObserver<R>, StreamObserver<Q>> rpc) {
    awaitConnected(timeouts.connection());
    return new Exchange<>(server, rpc);
  }

  private static Duration shorter(Duration one, Duration other) {
    Duration shorter = one.compareTo(other) < 0 ? one : other;
    return shorter.isNegative() ? Duration.ZERO : shorter;
  }

  private static Duration longer(Duration one, Duration other) {
    return one.compareTo(other) > 0 ? one : other;
  }

  private static <S extends AbstractBlockingStub<S>> S withDeadline(S stub, Duration limit) {
    return stub.withDeadlineAfter(limit.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Waits for the server's greeting, so that nobody who listens is told from a slow answer. The
   * time is measured from the first attempt: what this process needed to get there is not the
   * server's.
   */
  private void awaitConnected(Duration limit) {
    ManagedChannel channel = this.channel.made();
    ConnectivityState state = channel.getState(true);
    if (state == ConnectivityState.TRANSIENT_FAILURE) {
      // That is the end of an earlier attempt; this one is new.
      channel.resetConnectBackoff();
      state = ConnectivityState.CONNECTING;
    }
    long begunAt = System.nanoTime();
    long giveUpAt = begunAt + limit.toNanos();
    while (state != ConnectivityState.READY) {
      long left = giveUpAt - System.nanoTime();
      if (state == ConnectivityState.TRANSIENT_FAILURE) {
        CliException reason = ConnectionDiagnosis.reason(server);
        if (reason != null) {
          throw reason;
        }
        if (System.nanoTime() - begunAt >= STARTING_LIMIT.toNanos()) {
          throw ErrorAdvice.notTallyring(server, login.encrypted(), whyNot());
        }
        // It may have begun to listen between the attempt and the look.
        pause(RETRY_DELAY);
        channel.resetConnectBackoff();
        state = channel.getState(true);
        continue;
      }
      if (left <= 0) {
        throw ErrorAdvice.noAnswer(server, limit);
      }
      CountDownLatch changed = new CountDownLatch(1);
      channel.notifyWhenStateChanged(state, changed::countDown);
      try {
        changed.await(left, TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw CliException.failed("interrupted while connecting to " + server, e);
      }
      state = channel.getState(true);
    }
  }

  /** What a channel that fails does not say by itself; empty if it is nothing about encryption. */
  private String whyNot() {
    try {
      HealthGrpc.newBlockingStub(channel)
          .withDeadlineAfter(LAST_ATTEMPT.toNanos(), TimeUnit.NANOSECONDS)
          .check(HealthCheckRequest.getDefaultInstance());
      return "";
    } catch (StatusRuntimeException failure) {
      for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
        if (cause instanceof GeneralSecurityException) {
          return String.valueOf(cause.getMessage());
        }
      }
      return "";
    }
  }

  private static void pause(Duration pause) {
    LockSupport.parkNanos(pause.toNanos());
    if (Thread.currentThread().isInterrupted()) {
      throw CliException.failed("interrupted");
    }
  }

  @Override
  public void close() {
    if (grpcWeb != null) {
      grpcWeb.close();
    }
    channel.close();
  }
}
