package org.tallyring.benchmarks.figures;

import java.io.IOException;
import java.time.Duration;
import org.tallyring.benchmarks.redis.RedisServer;
import org.tallyring.benchmarks.redis.Scenario;
import org.tallyring.load.LoadPlan;
import org.tallyring.load.LoadProgress;
import org.tallyring.load.LoadWatcher;
import org.tallyring.load.ReadPlan;
import org.tallyring.load.ServerFigures;
import org.tallyring.load.TallyringLoad;
import org.tallyring.load.keys.ZipfKeys;

/** A load on Tallyring and its counterpart on Redis, in the order of a run. */
enum Workload {
  BATCHES(Scenario.PIPELINED_ALWAYS, 1),
  REST_BATCHES(Scenario.PIPELINED_ALWAYS, 50),
  CALLERS(Scenario.CALLERS_ALWAYS, 50),
  GRPC_CALLS(Scenario.UNARY_ALWAYS, 50),
  REST_EVENTS(Scenario.UNARY_ALWAYS, 50),
  ONE_CALLER(Scenario.CALLERS_ALWAYS, 1),
  /** Last, so that no request that {@code wrk} abandoned delays a read. */
  READS(Scenario.PIPELINED_ALWAYS, 1);

  /** The keys that each system holds. */
  static final int KEYS = 1_000_000;

  private static final double SKEW = 1;
  private static final int SAMPLING = 100;
  private static final int EVENTS_PER_REST_BATCH = 1_000;
  private static final int INCREMENTS_PER_SECOND_DURING_READS = 100_000;
  private static final ReadPlan TOP_100 = new ReadPlan(2, 200, 0, 100);
  private static final ReadPlan NO_READS = new ReadPlan(0, 0, 0, 1);
  private static final LoadWatcher SILENT = new LoadProgress(false, System.err);

  /** Not measured, because each sample starts a new client. */
  private static final Duration LEAD_IN = Duration.ofSeconds(1);

  private final Scenario scenario;
  private final int concurrency;

  Workload(Scenario scenario, int concurrency) {
    this.scenario = scenario;
    this.concurrency = concurrency;
  }

  /** Counts every key once. */
  static void fill(String address) throws InterruptedException {
    BATCHES.overGrpc(address, BATCHES.plan(LEAD_IN, true));
  }

  Sample onTallyring(String address, Duration length) throws IOException, InterruptedException {
    if (this != REST_EVENTS && this != REST_BATCHES) {
      return overGrpc(address, plan(length, false));
    }
    return new RestLoad(address, concurrency, this == REST_EVENTS ? 1 : EVENTS_PER_REST_BATCH)
        .run(new ZipfKeys(KEYS, SKEW), length);
  }

  Sample onRedis(RedisServer server, Duration length) throws IOException, InterruptedException {
    return Sample.of(scenario.run(server, plan(length, false), concurrency, SILENT));
  }

  private Sample overGrpc(String address, LoadPlan plan) throws InterruptedException {
    return Sample.of(
        new TallyringLoad(
                plan,
                scenario.destination(address, concurrency),
                this == READS ? TOP_100 : NO_READS,
                false,
                false)
            .run(() -> new ServerFigures(null, null, null), SILENT));
  }

  private LoadPlan plan(Duration length, boolean fill) {
    int rate = this == READS ? INCREMENTS_PER_SECOND_DURING_READS : 0;
    int threads = scenario == Scenario.CALLERS_ALWAYS ? concurrency : 1;
    return new LoadPlan(rate, LEAD_IN, length, KEYS, SKEW, 1, threads, fill, SAMPLING);
  }
}
