package org.tallyring.benchmarks.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.tallyring.load.CallStyle;
import org.tallyring.load.Outcomes;
import org.tallyring.load.Producer;
import org.tallyring.load.ServerFigures;
import org.tallyring.load.Shares;
import org.tallyring.load.Target;
import org.tallyring.load.keys.ZipfKeys;
import redis.clients.jedis.Jedis;

/** Adapts a Redis server to the load generator. */
final class RedisTarget implements Target {

  private final RedisServer server;
  private final Jedis control;
  private final List<Pipeline> pipelines = new ArrayList<>();
  private final String[] members;
  private final boolean waits;
  private final LongAdder acknowledged = new LongAdder();

  private RedisTarget(RedisServer server, Jedis control, int keys, boolean waits) {
    this.waits = waits;
    this.server = server;
    this.control = control;
    members = IntStream.range(0, keys).mapToObj(ZipfKeys::key).toArray(String[]::new);
  }

  /**
   * Opens the connections.
   *
   * @param depth the maximum number of increments in flight per connection
   */
  static RedisTarget open(
      RedisServer server,
      Scenario scenario,
      int keys,
      int connections,
      int depth,
      Outcomes outcomes) {
    Jedis control = server.connect();
    RedisTarget target =
        new RedisTarget(server, control, keys, scenario.style() == CallStyle.WAITING);
    String hash = control.scriptLoad(Recipe.SCRIPT);
    for (int i = 0; i < connections; i++) {
      target.pipelines.add(
          new Pipeline(
              server.connect().getConnection(),
              scenario.recipe(),
              hash,
              depth,
              server.isReplicated(),
              outcomes,
              target.acknowledged));
    }
    return target;
  }

  @Override
  public Producer producer(int sender, int senders) {
    return new PipelineProducer(Shares.of(pipelines, sender, senders));
  }

  @Override
  public long acknowledged() {
    return acknowledged.sum();
  }

  @Override
  public ServerFigures figures() {
    return new ServerFigures(
        server.cpuNanos(),
        figure(control.info("stats"), "total_net_input_bytes"),
        figure(control.info("persistence"), "aof_current_size"));
  }

  private static double figure(String info, String name) {
    return info.lines()
        .filter(line -> line.startsWith(name + ":"))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length() + 1)))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("INFO: no " + name + " (expected: one)"));
  }

  @Override
  public void close() {
    for (Pipeline pipeline : pipelines) {
      pipeline.close();
    }
    control.close();
  }

  /** Sends round-robin over one sender's connections. */
  private final class PipelineProducer implements Producer {

    private final List<Pipeline> assigned;

    private int next;

    PipelineProducer(List<Pipeline> assigned) {
      this.assigned = assigned;
    }

    @Override
    public boolean send(int metric, int rank, long dueNanos, boolean sampled) {
      Pipeline pipeline = assigned.get(next);
      next = next + 1 == assigned.size() ? 0 : next + 1;
      pipeline.send(members[rank], rank, dueNanos, sampled || waits);
      if (waits) {
        pipeline.awaitAtMost(0);
      }
      return true;
    }

    @Override
    public int burst() {
      return 1;
    }

    /** Jedis cannot poll for replies. Only a load with a fixed rate is ever idle. */
    @Override
    public void idle() {
      finish();
    }

    @Override
    public void finish() {
      for (Pipeline pipeline : assigned) {
        pipeline.awaitAtMost(0);
      }
    }
  }
}
