package org.tallyring.load;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceStub;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.transport.channel.ChannelCache;
import org.tallyring.transport.credential.Credentials;

/**
 * Sends one {@code Record} call per increment, as a client in another language would: without
 * routing by key and without a request id.
 */
final class UnaryProducer implements Target {

  private static final int DEADLINE_SECONDS = 30;

  private final Destination destination;
  private final Outcomes outcomes;
  private final Supplier<ServerFigures> usage;
  private final List<ChannelCache> caches = new ArrayList<>();
  private final List<Channel> channels = new ArrayList<>();
  private final ByteString[] keys;
  private final LongAdder acknowledged = new LongAdder();

  private UnaryProducer(
      Destination destination, int keys, Outcomes outcomes, Supplier<ServerFigures> usage) {
    this.destination = destination;
    this.outcomes = outcomes;
    this.usage = usage;
    this.keys = new ByteString[keys];
    for (int rank = 0; rank < keys; rank++) {
      this.keys[rank] = ByteString.copyFromUtf8(ZipfKeys.key(rank));
    }
  }

  /** Opens the channels to the server. */
  static UnaryProducer open(
      Destination destination, int keys, Outcomes outcomes, Supplier<ServerFigures> usage) {
    Credentials credentials = destination.visitor().credentials();
    UnaryProducer producer = new UnaryProducer(destination, keys, outcomes, usage);
    for (int i = 0; i < destination.connections(); i++) {
      // A cache has only one connection per address.
      ChannelCache cache = cache(credentials);
      producer.caches.add(cache);
      producer.channels.add(new ReopeningChannel(() -> cache.channel(destination.server())));
    }
    return producer;
  }

  private static ChannelCache cache(Credentials credentials) {
    return new ChannelCache(address ->
        Grpc.newChannelBuilder(address, credentials.forChannel()).directExecutor().disableRetry());
  }

  @Override
  public Producer producer(int sender, int senders) {
    return new CallProducer(Shares.of(channels, sender, senders));
  }

  @Override
  public long acknowledged() {
    return acknowledged.sum();
  }

  @Override
  public ServerFigures figures() {
    return usage.get();
  }

  @Override
  public void close() {
    caches.forEach(ChannelCache::close);
  }

  /** Uses one sender's channels. The queue holds one stub per free call slot of each channel. */
  private final class CallProducer implements Producer {

    private final BlockingQueue<CounterServiceStub> free;
    private final int slots;

    CallProducer(List<Channel> assigned) {
      slots = assigned.size() * destination.depth();
      free = new ArrayBlockingQueue<>(slots);
      // Round-robin, so that every channel gets its first call before any gets a second.
      for (int i = 0; i < destination.depth(); i++) {
        assigned.forEach(channel -> free.add(CounterServiceGrpc.newStub(channel)));
      }
    }

    @Override
    public boolean send(int metric, int rank, long dueNanos, boolean sampled) {
      CounterServiceStub stub;
      try {
        stub = free.take();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
      RecordRequest request =
          RecordRequest.newBuilder()
              .setNamespace(destination.namespace())
              .addIncrements(
                  Increment.newBuilder()
                      .setMetric(destination.metrics().get(metric))
                      .setKey(keys[rank]))
              .build();
      stub.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
          .record(request, new ResponseObserver(stub, metric, rank, dueNanos));
      return true;
    }

    @Override
    public int burst() {
      return 1;
    }

    @Override
    public void idle() {
      // Calls are never buffered.
    }

    @Override
    public void finish() {
      List<CounterServiceStub> all = new ArrayList<>();
      try {
        while (all.size() < slots) {
          all.add(free.take());
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      free.addAll(all);
    }

    /**
     * Handles one response. Every latency is recorded, because that costs far less than the call.
     */
    private final class ResponseObserver implements StreamObserver<RecordResponse> {

      private final CounterServiceStub stub;
      private final int metric;
      private final int rank;
      private final long dueNanos;

      ResponseObserver(CounterServiceStub stub, int metric, int rank, long dueNanos) {
        this.stub = stub;
        this.metric = metric;
        this.rank = rank;
        this.dueNanos = dueNanos;
      }

      @Override
      public void onNext(RecordResponse response) {
        outcomes.acknowledgements().record(dueNanos, System.nanoTime());
        acknowledged.increment();
      }

      @Override
      public void onError(Throwable failure) {
        outcomes.failed(FailureReasons.of(failure), metric, rank, isInDoubt(failure));
        free.add(stub);
      }

      @Override
      public void onCompleted() {
        free.add(stub);
      }
    }

    /** Whether a failed increment is in doubt. Only a rejection before the write is definite. */
    private static boolean isInDoubt(Throwable failure) {
      return switch (Status.fromThrowable(failure).getCode()) {
        case INVALID_ARGUMENT, NOT_FOUND, RESOURCE_EXHAUSTED, OUT_OF_RANGE, FAILED_PRECONDITION ->
            false;
        default -> true;
      };
    }
  }
}
