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
 * Asks each shard itself, whoever owns what by now. A shard answers for the ranges that it believes
 * to own, so one that others have replaced without its knowledge is found out here, and not by
 * clients, which ask the next owner. Not thread-safe.
 */
final class ShardReads implements AutoCloseable {

  /**
   * Short, so that a shard that wakes up finds a question that was sent when others had replaced it
   * already.
   */
  private static final long DEADLINE_SECONDS = 2;

  private final String namespace;
  private final List<String> keys;
  private final List<String> metrics;
  private final ReadCheck check;
  private final List<Shard> shards = new ArrayList<>();
  private final AtomicLong answered = new AtomicLong();
  private int next;

  private static final class Shard {
    private final String address;
    private final ManagedChannel channel;
    private final AtomicBoolean isAsked = new AtomicBoolean();

    Shard(String address, ChannelCredentials credentials) {
      this.address = address;
      channel = Grpc.newChannelBuilder(address, credentials).build();
    }
  }

  /**
   * Questions for some keys in all metrics.
   *
   * @param addresses all shards that there can be; those that do not run are not waited for
   * @param keys the cell of a key in a metric is its place here times the number of metrics, and
   *     the metric's place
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

  /** Asks every shard that is not being asked, for the next metric. */
  void ask() {
    int metric = next++ % metrics.size();
    GetCountsRequest request =
        GetCountsRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(metrics.get(metric))
            .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
            .addAllKeys(keys.stream().map(ByteString::copyFromUtf8).toList())
            .build();
    for (Shard shard : shards) {
      if (shard.isAsked.compareAndSet(false, true)) {
        // It may have been away for long, and is asked again as soon as it is back.
        shard.channel.resetConnectBackoff();
        CounterServiceGrpc.newStub(shard.channel)
            .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
            .getCounts(request, new Answer(shard, metric));
      }
    }
  }

  /** How many questions had an answer. */
  long answered() {
    return answered.get();
  }

  private final class Answer implements StreamObserver<GetCountsResponse> {
    private final Shard shard;
    private final int metric;
    private final long[] atLeast = new long[keys.size()];

    Answer(Shard shard, int metric) {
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
      answered.incrementAndGet();
      for (KeyCount count : response.getCountsList()) {
        int key = keys.indexOf(count.getKey().toStringUtf8());
        check.answered(
            "%s, %s at %s".formatted(metrics.get(metric), keys.get(key), shard.address),
            cell(key),
            atLeast[key],
            count.getCount());
      }
    }

    @Override
    public void onError(Throwable unanswered) {
      shard.isAsked.set(false);
    }

    @Override
    public void onCompleted() {
      shard.isAsked.set(false);
    }
  }

  @Override
  public void close() {
    shards.forEach(shard -> shard.channel.shutdownNow());
  }
}
