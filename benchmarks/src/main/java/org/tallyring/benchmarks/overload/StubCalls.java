package org.tallyring.benchmarks.overload;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetRankRequest;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.transport.credential.Credentials;

/** Makes the calls of one namespace without retries, each at a random node. Thread-safe. */
final class StubCalls implements AutoCloseable {
  static final String METRIC = "clicks";
  static final int KEYS = 20_000;

  private static final WindowSelector ALL_TIME =
      WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL).build();

  /** What a caller sends. */
  enum Load {
    /** 50% single writes, 25% counts and 25% ranks. */
    MIXED,
    /** Writes of 100 increments. */
    BATCHES,
    /** Rankings with a random filter, which no cache has. */
    SCANS
  }

  enum Outcome {
    USEFUL,
    REJECTED,
    FAILED
  }

  private final NetworkLoop loop = NetworkLoop.start("stubs");
  private final String namespace;
  private final List<ManagedChannel> channels;

  StubCalls(String namespace, List<String> addresses, Credentials credentials) {
    this.namespace = namespace;
    channels =
        addresses.stream()
            .map(address -> NettyChannelBuilder.forTarget(address, credentials.forChannel()))
            .map(channel -> loop.connect(channel).directExecutor().build())
            .toList();
  }

  /** Counts each key once. */
  static void fill(TallyringClient client) {
    for (int key = 0; key < KEYS; key++) {
      client.record(METRIC, key(key));
    }
    client.flush();
  }

  /** Returns the successes per second of callers that each wait for their last call. */
  double waitingCallers(Load load, int count, int seconds) throws InterruptedException {
    Multiset<Outcome> outcomes = ConcurrentHashMultiset.create();
    Semaphore callers = new Semaphore(count);
    long start = System.nanoTime();
    while (System.nanoTime() - start < TimeUnit.SECONDS.toNanos(seconds)) {
      callers.acquire();
      start(
          load,
          Duration.ofSeconds(20),
          outcome -> {
            outcomes.add(outcome);
            callers.release();
          });
    }
    callers.acquire(count);
    return outcomes.count(Outcome.USEFUL) * 1e9 / (System.nanoTime() - start);
  }

  void start(Load load, Duration timeout, Consumer<Outcome> ended) {
    int choice = load == Load.MIXED ? ThreadLocalRandom.current().nextInt(4) : 0;
    if (load == Load.SCANS) {
      QueryRequest scan =
          QueryRequest.newBuilder()
              .setNamespace(namespace)
              .setMetric(METRIC)
              .setWindow(ALL_TIME)
              .setRankKeys(true)
              .setK(10)
              .setContains(
                  ByteString.copyFromUtf8(
                      String.valueOf(ThreadLocalRandom.current().nextInt(100_000))))
              .build();
      call(QueryServiceGrpc.getQueryMethod(), scan, timeout, ended);
    } else if (choice == 2) {
      GetCountsRequest count =
          GetCountsRequest.newBuilder()
              .setNamespace(namespace)
              .setMetric(METRIC)
              .setWindow(ALL_TIME)
              .addKeys(anyKey())
              .build();
      call(CounterServiceGrpc.getGetCountsMethod(), count, timeout, ended);
    } else if (choice == 3) {
      GetRankRequest rank =
          GetRankRequest.newBuilder()
              .setNamespace(namespace)
              .setMetric(METRIC)
              .setWindow(ALL_TIME)
              .setKey(anyKey())
              .build();
      call(TopKServiceGrpc.getGetRankMethod(), rank, timeout, ended);
    } else {
      call(
          CounterServiceGrpc.getRecordMethod(),
          write(load == Load.BATCHES ? 100 : 1),
          timeout,
          ended);
    }
  }

  private RecordRequest write(int increments) {
    byte[] id = new byte[16];
    ThreadLocalRandom.current().nextBytes(id);
    RecordRequest.Builder request =
        RecordRequest.newBuilder().setNamespace(namespace).setRequestId(ByteString.copyFrom(id));
    for (int i = 0; i < increments; i++) {
      request.addIncrementsBuilder().setMetric(METRIC).setKey(anyKey());
    }
    return request.build();
  }

  static String key(int number) {
    return "sku-" + number;
  }

  private static ByteString anyKey() {
    return ByteString.copyFromUtf8(key(ThreadLocalRandom.current().nextInt(KEYS)));
  }

  private <Q, R> void call(
      MethodDescriptor<Q, R> method, Q request, Duration timeout, Consumer<Outcome> ended) {
    ManagedChannel channel = channels.get(ThreadLocalRandom.current().nextInt(channels.size()));
    CallOptions options =
        CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
    // A stub would build an exception for each rejection, on the cores of the servers.
    ClientCall<Q, R> call = channel.newCall(method, options);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            boolean rejected = status.getCode() == Status.Code.RESOURCE_EXHAUSTED;
            ended.accept(
                status.isOk() ? Outcome.USEFUL : rejected ? Outcome.REJECTED : Outcome.FAILED);
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    loop.close();
  }
}
