package org.tallyring.systemtests.chaos;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.topology.ClusterTopology;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.topology.hash.KeyHash;

/**
 * Queries every shard directly, regardless of current ownership. A shard responds for the ranges
 * that it believes it owns, so this detects reads from a stale owner. Normal clients would miss
 * them, because they query the new owner. Not thread-safe.
 *
 * <p>Queries overlap, so that a resumed shard finds some that were sent after it had been replaced.
 * Every second one names only the keys that the shard last reported as its own, so that it can
 * respond while it is cut off from its peers.
 */
final class ShardReads implements AutoCloseable {

  private static final long DEADLINE_SECONDS = 2;
  private static final int ROUNDS_PER_TOPOLOGY = 10;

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
    private volatile List<String> ownKeys = List.of();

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

  /** Sends the next query to every shard. */
  void queryAll() {
    int round = next++;
    for (Shard shard : shards) {
      // After a long outage, the backoff would delay the first query to the restarted shard.
      shard.channel.resetConnectBackoff();
      if (round % ROUNDS_PER_TOPOLOGY == 0) {
        updateOwnKeys(shard);
      }
      List<String> own = shard.ownKeys;
      query(shard, round / 2 % metrics.size(), round % 2 == 0 || own.isEmpty() ? keys : own);
    }
  }

  private void query(Shard shard, int metric, List<String> queried) {
    GetCountsRequest request =
        GetCountsRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(metrics.get(metric))
            .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
            .addAllKeys(queried.stream().map(ByteString::copyFromUtf8).toList())
            // A stale owner's counts must show even if other ranges are missing.
            .setAllowPartial(true)
            .build();
    long[] atLeast =
        IntStream.range(0, keys.size())
            .mapToLong(key -> check.atLeast(cell(key, metric)))
            .toArray();
    onSuccess(
        CounterServiceGrpc.newFutureStub(shard.channel)
            .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
            .getCounts(request),
        response -> {
          responses.incrementAndGet();
          for (KeyCount count : response.getCountsList()) {
            int key = keys.indexOf(count.getKey().toStringUtf8());
            check.verify(
                "%s, %s at %s".formatted(metrics.get(metric), keys.get(key), shard.address),
                cell(key, metric),
                atLeast[key],
                count.getCount());
          }
        });
  }

  private int cell(int key, int metric) {
    return key * metrics.size() + metric;
  }

  /** A shard that has lost all its keys is still queried for them. */
  private void updateOwnKeys(Shard shard) {
    onSuccess(
        TopologyServiceGrpc.newFutureStub(shard.channel)
            .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
            .getTopology(GetTopologyRequest.getDefaultInstance()),
        response -> {
          ClusterTopology topology = ClusterTopology.of(response.getTopology());
          List<String> own =
              keys.stream()
                  .filter(key -> shard.address.equals(ownerAddress(topology, key)))
                  .toList();
          if (!own.isEmpty()) {
            shard.ownKeys = own;
          }
        });
  }

  private @Nullable String ownerAddress(ClusterTopology topology, String key) {
    long hash = new KeyHash(namespace).hash(key.getBytes(StandardCharsets.UTF_8));
    return topology.addressOf(topology.range(topology.rangeTable().rangeOf(hash)).getOwner());
  }

  private static <T> void onSuccess(ListenableFuture<T> call, Consumer<T> action) {
    Futures.addCallback(
        call,
        new FutureCallback<T>() {
          @Override
          public void onSuccess(@Nullable T response) {
            action.accept(Objects.requireNonNull(response));
          }

          @Override
          public void onFailure(Throwable failure) {
            // Expected during faults, and for shards that are not running.
          }
        },
        Runnable::run);
  }

  /** The number of queries that got a response. */
  long responses() {
    return responses.get();
  }

  @Override
  public void close() {
    shards.forEach(shard -> shard.channel.shutdownNow());
  }
}
