package org.tallyring.benchmarks.figures;

import java.io.IOException;
import java.time.Duration;
import org.tallyring.benchmarks.process.Endpoint;
import org.tallyring.benchmarks.redis.RedisServer;
import org.tallyring.benchmarks.redis.Scenario;
import org.tallyring.load.LoadPlan;
import org.tallyring.load.LoadProgress;
import org.tallyring.load.LoadWatcher;
import org.tallyring.load.ReadPlan;
import org.tallyring.load.ServerFigures;
import org.tallyring.load.TallyringLoad;
import org.tallyring.load.keys.ZipfKeys;

/** The ways to write, in the order of a run. */
enum WriteLoad implements Load {
  BATCHES(Scenario.PIPELINED_ALWAYS, 1),
  REST_BATCHES(Scenario.PIPELINED_ALWAYS, 50),
  CALLERS(Scenario.CALLERS_ALWAYS, 50),
  GRPC_CALLS(Scenario.UNARY_ALWAYS, 50),
  REST_EVENTS(Scenario.UNARY_ALWAYS, 50),
  ONE_CALLER(Scenario.CALLERS_ALWAYS, 1),
  /** Last, so that no request that {@code wrk} abandoned delays a read. */
  READS(Scenario.PIPELINED_ALWAYS, 1);

  private static final int SAMPLING = 100;
  private static final int EVENTS_PER_REST_BATCH = 1_000;
  private static final int INCREMENTS_PER_SECOND_DURING_READS = 100_000;
  private static final ReadPlan TOP_100 = new ReadPlan(2, 200, 0, 100);
  private static final ReadPlan NO_READS = new ReadPlan(0, 0, 0, 1);
  private static final LoadWatcher SILENT = new LoadProgress(false, System.err);

  private final Scenario scenario;
  private final int concurrency;

  WriteLoad(Scenario scenario, int concurrency) {
    this.scenario = scenario;
    this.concurrency = concurrency;
  }

  /** Counts every key once. */
  static void fill(Endpoint server) throws InterruptedException {
    BATCHES.overGrpc(server, BATCHES.plan(LEAD_IN, true));
  }

  @Override
  public Sample onTallyring(Endpoint server, Duration length)
      throws IOException, InterruptedException {
    if (this != REST_EVENTS && this != REST_BATCHES) {
      return overGrpc(server, plan(length, false));
    }
    return new RestLoad(server, concurrency, this == REST_EVENTS ? 1 : EVENTS_PER_REST_BATCH)
        .run(new ZipfKeys(KEYS, SKEW), length);
  }

  @Override
  public Sample onRedis(RedisServer server, Duration length)
      throws IOException, InterruptedException {
    return Sample.of(scenario.run(server, plan(length, false), concurrency, SILENT));
  }

  private Sample overGrpc(Endpoint server, LoadPlan plan) throws InterruptedException {
    return Sample.of(
            new TallyringLoad(
                    plan,
                    scenario.destination(server, concurrency),
                    this == READS ? TOP_100 : NO_READS,
                    false,
                    false)
                .run(() -> new ServerFigures(null, null, null), SILENT))
        .requiring(plan.rate());
  }

  private LoadPlan plan(Duration length, boolean fill) {
    int rate = this == READS ? INCREMENTS_PER_SECOND_DURING_READS : 0;
    int threads = scenario == Scenario.CALLERS_ALWAYS ? concurrency : 1;
    return new LoadPlan(rate, LEAD_IN, length, KEYS, SKEW, 1, threads, fill, SAMPLING);
  }
}
