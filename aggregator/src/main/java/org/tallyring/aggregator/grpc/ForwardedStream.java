package org.tallyring.aggregator.grpc;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.proto.error.Errors;

/*
 * Flow control: one message at a time is requested from each side, and only when the other side is
 * ready. So at most one message per direction is buffered here, and a shard's backpressure reaches
 * the producer.
 *
 * Threading: each transport calls back on its own threads. One lock guards the observers, which are
 * not thread-safe. Nothing blocks while holding it.
 */

/**
 * Proxies a streaming call to one live shard. The caller is called the producer.
 *
 * @param <Q> the request type
 * @param <R> the response type
 */
final class ForwardedStream<Q, R> {

  private final Cluster cluster;
  private final ShardCalls calls;
  private final MethodDescriptor<Q, R> method;
  private final ServerCallStreamObserver<R> producer;
  private final Consumer<R> inspector;
  private final Object lock = new Object();
  private @Nullable ClientCallStreamObserver<Q> shard;
  // Whether a message was requested from that side and has not arrived yet.
  private boolean awaitingProducer = true;
  private boolean awaitingShard;
  private boolean ended;

  /** Creates a proxy that passes each response to {@code inspector} before it forwards it. */
  ForwardedStream(
      Cluster cluster,
      ShardCalls calls,
      MethodDescriptor<Q, R> method,
      StreamObserver<R> responses,
      Consumer<R> inspector) {
    this.cluster = cluster;
    this.calls = calls;
    this.method = method;
    this.inspector = inspector;
    producer = (ServerCallStreamObserver<R>) responses;
    producer.disableAutoRequest();
    producer.setOnReadyHandler(this::requestFromShard);
    producer.setOnCancelHandler(this::onProducerDisconnect);
  }

  /** Starts a server-streaming call, whose only request was already received. */
  void start(Q request) {
    connect(
        calls.anyAddress(),
        call -> ClientCalls.asyncServerStreamingCall(call, request, shardSide()));
  }

  /**
   * Starts a bidirectional call, and returns the observer of its requests.
   *
   * @param route chooses the shard from the first request; returns null if there is none
   */
  StreamObserver<Q> startBidirectional(Function<Q, @Nullable String> route) {
    producer.request(1);
    return producerSide(route);
  }

  private void connect(@Nullable String address, Consumer<ClientCall<Q, R>> start) {
    if (address == null) {
      fail(ShardCalls.noShard());
      return;
    }
    try {
      start.accept(cluster.channel(address).newCall(method, CallOptions.DEFAULT));
    } catch (IllegalArgumentException malformedAddress) {
      fail(ShardCalls.noShard());
    }
  }

  /** Ends the producer's stream with an error, unless it has ended. */
  private void fail(Throwable error) {
    synchronized (lock) {
      if (!ended) {
        ended = true;
        producer.onError(error);
      }
    }
  }

  private void requestFromProducer() {
    synchronized (lock) {
      if (shard != null && shard.isReady() && !awaitingProducer && !ended) {
        awaitingProducer = true;
        producer.request(1);
      }
    }
  }

  private void requestFromShard() {
    synchronized (lock) {
      if (shard != null && producer.isReady() && !awaitingShard && !ended) {
        awaitingShard = true;
        shard.request(1);
      }
    }
  }

  private void onProducerDisconnect() {
    synchronized (lock) {
      ended = true;
      if (shard != null) {
        shard.cancel("the producer disconnected", null);
      }
    }
  }

  private StreamObserver<Q> producerSide(Function<Q, @Nullable String> route) {
    return new StreamObserver<>() {
      private boolean connected;

      private void connectTo(@Nullable String address) {
        connected = true;
        connect(address, call -> ClientCalls.asyncBidiStreamingCall(call, shardSide()));
      }

      @Override
      public void onNext(Q message) {
        if (!connected) {
          connectTo(route.apply(message));
        }
        synchronized (lock) {
          awaitingProducer = false;
          if (shard != null && !ended) {
            shard.onNext(message);
          }
        }
        requestFromProducer();
      }

      @Override
      public void onError(Throwable failure) {
        onProducerDisconnect();
      }

      @Override
      public void onCompleted() {
        if (!connected) {
          // The shard decides whether a call without requests is an error.
          connectTo(calls.anyAddress());
        }
        synchronized (lock) {
          if (shard != null && !ended) {
            shard.onCompleted();
          }
        }
      }
    };
  }

  private ClientResponseObserver<Q, R> shardSide() {
    return new ClientResponseObserver<>() {
      @Override
      public void beforeStart(ClientCallStreamObserver<Q> call) {
        call.disableAutoRequestWithInitial(1);
        call.setOnReadyHandler(ForwardedStream.this::requestFromProducer);
        synchronized (lock) {
          shard = call;
          awaitingShard = true;
        }
      }

      @Override
      public void onNext(R message) {
        inspector.accept(message);
        synchronized (lock) {
          awaitingShard = false;
          if (!ended) {
            producer.onNext(message);
          }
        }
        requestFromShard();
      }

      @Override
      public void onError(Throwable failure) {
        fail(Errors.fromProto(Errors.toProto(failure)));
      }

      @Override
      public void onCompleted() {
        synchronized (lock) {
          if (!ended) {
            ended = true;
            producer.onCompleted();
          }
        }
      }
    };
  }
}
