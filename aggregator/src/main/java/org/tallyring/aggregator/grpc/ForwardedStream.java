package org.tallyring.aggregator.grpc;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;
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
 * Proxies a producer's bidirectional stream to one shard.
 *
 * @param <Q> the request type
 * @param <R> the response type
 */
final class ForwardedStream<Q, R> {

  private final ServerCallStreamObserver<R> producer;
  private final Object lock = new Object();
  private @Nullable ClientCallStreamObserver<Q> shard;
  // Whether a message was requested from that side and has not arrived yet.
  private boolean awaitingProducer;
  private boolean awaitingShard;
  private boolean ended;

  ForwardedStream(ServerCallStreamObserver<R> producer) {
    this.producer = producer;
    producer.disableAutoRequest();
    producer.setOnReadyHandler(this::requestFromShard);
    producer.setOnCancelHandler(this::onProducerDisconnect);
  }

  /** Creates a proxy for a server-streaming call, whose only request was already received. */
  static <Q, R> ForwardedStream<Q, R> serverStreamingCall(ServerCallStreamObserver<R> watcher) {
    ForwardedStream<Q, R> stream = new ForwardedStream<>(watcher);
    stream.awaitingProducer = true;
    return stream;
  }

  /** Ends the producer's stream with an error, unless it has ended. */
  void refuse(Throwable error) {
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

  StreamObserver<Q> producerSide() {
    return new StreamObserver<>() {
      @Override
      public void onNext(Q message) {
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
        synchronized (lock) {
          if (shard != null && !ended) {
            shard.onCompleted();
          }
        }
      }
    };
  }

  ClientResponseObserver<Q, R> shardSide() {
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
        refuse(Errors.fromProto(Errors.toProto(failure)));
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
