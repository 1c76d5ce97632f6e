package org.tallyring.benchmarks.figures;

import com.google.common.io.Closer;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import org.tallyring.benchmarks.process.Endpoint;
import org.tallyring.benchmarks.process.FixedRate;
import org.tallyring.benchmarks.rankings.WaitingThreads;
import org.tallyring.benchmarks.redis.RedisServer;
import org.tallyring.client.Query;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.TopKServiceGrpc;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.ZRangeParams;

/**
 * Threads that each wait for one read of the all-time counts after another, during steady writes.
 */
enum ReadLoad implements Load {
  COUNT,
  RANK,
  TOP,
  /** Each thread has a stub and a connection of its own, so no result is shared. */
  GRPC_TOP;

  private static final String METRIC = "clicks";
  private static final int TOP_K = 100;
  private static final ZipfKeys DISTRIBUTION = new ZipfKeys(KEYS, SKEW);

  @Override
  public Sample onTallyring(Endpoint server, Duration length) throws IOException {
    try (TallyringClient client = server.client().build();
        Closer closer = Closer.create()) {
      List<Callable<?>> reads = new ArrayList<>();
      for (int i = 0; i < WaitingThreads.COUNT; i++) {
        reads.add(read(client, server, closer));
      }
      double rate =
          WaitingThreads.rateDuring(count -> record(client, count), reads, LEAD_IN, length);
      client.flush();
      return new Sample(
          rate, null, null, null, client.totals().failed() + client.totals().inDoubt());
    } catch (FixedRate.MissedException missed) {
      return failed(missed);
    }
  }

  private Callable<?> read(TallyringClient client, Endpoint server, Closer closer) {
    return switch (this) {
      case COUNT -> () -> client.count(METRIC, anyKey());
      case RANK -> () -> client.query(Query.of(METRIC).rankOf(anyKey(), 0));
      case TOP -> () -> client.topK(METRIC, WindowSelection.allTime(), TOP_K);
      case GRPC_TOP -> {
        ManagedChannel channel =
            Grpc.newChannelBuilder(server.address(), server.credentials().forChannel()).build();
        closer.register(channel::shutdownNow);
        GetTopKRequest top = GetTopKRequest.newBuilder().setMetric(METRIC).setK(TOP_K).build();
        yield () -> TopKServiceGrpc.newBlockingStub(channel).getTopK(top);
      }
    };
  }

  private Object read(Jedis redis) {
    String allTime = RedisServer.sets().get(RedisServer.sets().size() - 1);
    return switch (this) {
      case COUNT -> redis.zscore(allTime, anyKey());
      case RANK -> redis.zrevrank(allTime, anyKey());
      case TOP, GRPC_TOP -> redis.zrangeWithScores(allTime, new ZRangeParams(0, TOP_K - 1).rev());
    };
  }

  static void record(TallyringClient client, int count) {
    for (int i = 0; i < count; i++) {
      client.record(METRIC, anyKey());
    }
  }

  @Override
  public Sample onRedis(RedisServer server, Duration length) throws IOException {
    try (Closer closer = Closer.create()) {
      Jedis writer = closer.register(server.connect());
      List<Callable<?>> reads = new ArrayList<>();
      for (int i = 0; i < WaitingThreads.COUNT; i++) {
        Jedis connection = closer.register(server.connect());
        reads.add(() -> read(connection));
      }
      double rate =
          WaitingThreads.rateDuring(
              count -> RedisServer.increment(writer, RedisServer.sets(), ReadLoad::anyKey, count),
              reads,
              LEAD_IN,
              length);
      return new Sample(rate, null, null, null, 0);
    } catch (FixedRate.MissedException missed) {
      return failed(missed);
    }
  }

  /** One bad sample must not discard the others. */
  private static Sample failed(FixedRate.MissedException missed) {
    System.err.println(missed.getMessage());
    return new Sample(0, null, null, null, 1);
  }

  static String anyKey() {
    return ZipfKeys.key(DISTRIBUTION.choose(ThreadLocalRandom.current()));
  }
}
