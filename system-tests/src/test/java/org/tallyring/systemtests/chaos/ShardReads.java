package org.tallyring.systemtests.chaos;

import com.google.protobuf.ByteString;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;

/**
 * Queries every shard directly, regardless of current ownership. A shard responds for the ranges
 * that it believes it owns, so this detects reads from a stale owner. Normal clients would miss
 * them, because they query the new owner. Not thread-safe.
 */
final class ShardReads implements AutoCloseable {

  /** Short, so that a resumed shard finds a query that was sent after it had been replaced. */
  private static final long DEADLINE_SECONDS = 2;

  private final String namespace;
  private final List<String> keys;
  private final List<String> metrics;
  private final ReadCheck check;
  private final List<Shard> shards = new ArrayList<>();
  private final AtomicLong responses = new AtomicLong();
  private int next;

  private static final class Shard {
    private final String address;
    private final ManagedChannel channel;
    private final AtomicBoolean inFlight = new AtomicBoolean();

    Shard(String address, ChannelCredentials credentials) {
      this.address = address;
      channel = Grpc.newChannelBuilder(address, credentials).build();
    }
  }

  /**
   * Prepares queries for the given keys in all metrics.
   *
   * @param addresses all possible shards; those that are not running do not block the others
   * @param keys the {@link ReadCheck} cell is {@code keyIndex * metrics.size() + metricIndex}
   */
  ShardReads(
      List<String> addresses,
      ChannelCredentials credentials,
      String namespace,
      List<String> keys,
      List<String> metrics,
      ReadCheck check) {
    this.namespace = namespace;
    this.keys = keys;
    this.metrics = metrics;
    this.check = check;
    addresses.forEach(address -> shards.add(new Shard(address, credentials)));
  }

  /** Queries the next metric on every shard that has no query in flight. */
  void queryAll() {
    int metric = next++ % metrics.size();
    GetCountsRequest request =
        GetCountsRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(metrics.get(metric))
            .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
            .addAllKeys(keys.stream().map(ByteString::copyFromUtf8).toList())
            .build();
    for (Shard shard : shards) {
      if (shard.inFlight.compareAndSet(false, true)) {
        // After a long outage, the backoff would delay the first query to the restarted shard.
        shard.channel.resetConnectBackoff();
        CounterServiceGrpc.newStub(shard.channel)
            .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
            .getCounts(request, new ResponseObserver(shard, metric));
      }
    }
  }

  /** The number of queries that got a response. */
  long responses() {
    return responses.get();
  }

  private final class ResponseObserver implements StreamObserver<GetCountsResponse> {
    private final Shard shard;
    private final int metric;
    private final long[] atLeast = new long[keys.size()];

    ResponseObserver(Shard shard, int metric) {
      this.shard = shard;
      this.metric = metric;
      for (int key = 0; key < atLeast.length; key++) {
        atLeast[key] = check.atLeast(cell(key));
      }
    }

    private int cell(int key) {
      return key * metrics.size() + metric;
    }

    @Override
    public void onNext(GetCountsResponse response) {
      responses.incrementAndGet();
      for (KeyCount count : response.getCountsList()) {
        int key = keys.indexOf(count.getKey().toStringUtf8());
        check.verify(
            "%s, %s at %s".formatted(metrics.get(metric), keys.get(key), shard.address),
            cell(key),
            atLeast[key],
            count.getCount());
      }
    }

    @Override
    public void onError(Throwable failure) {
      shard.inFlight.set(false);
    }

    @Override
    public void onCompleted() {
      shard.inFlight.set(false);
    }
  }

  @Override
  public void close() {
    shards.forEach(shard -> shard.channel.shutdownNow());
  }
}
