package org.tallyring.benchmarks.aging;

import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.math.Quantiles;
import io.grpc.Channel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import me.tongfei.progressbar.ProgressBar;
import org.tallyring.benchmarks.process.Runs;
import org.tallyring.benchmarks.process.ServerOptions;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Ages tenants that are written every hour, then restarts, backs up and restores their server. */
@Command(
    name = "benchmarks/run tenants",
    showDefaultValues = true,
    description = {
      "Ages namespaces with 3 metrics, 50 keys and 24 events an hour on a standalone. Then kills it,",
      "backs it up and restores it. If a count differs, keeps the data and the logs, and exits with 1."
    })
public final class TenantsRun implements Callable<Integer> {

  private static final int CREATORS = 8;
  private static final int BULK_HOURS = 15 * 24;
  private static final int BULK_DEPTH = 8;
  private static final int HOURLY_DEPTH = 64;
  private static final int HOURS_PER_REPORT = 8;
  private static final int CHANGED_TENANTS = 10;
  private static final List<TenantRanking> RANKINGS = List.of(TenantRanking.values());

  @Option(names = "--tenants", paramLabel = "N", description = "The number of tenants.")
  private int tenants = 10_000;

  @Option(names = "--days", paramLabel = "N", description = "The days of history, sent in bulk.")
  private int days = 45;

  @Option(
      names = "--ages",
      paramLabel = "N",
      description =
          "Send the history in N passes over all tenants, and measure the heap after each.")
  private int ages = 3;

  @Option(
      names = "--hours",
      paramLabel = "N",
      description = "The hours that follow, interleaved across all tenants and with event ids.")
  private int hours = 24;

  @Option(names = "--ranges", paramLabel = "N", description = "The ranges; a power of two.")
  private int ranges = 8;

  @Option(names = "--heap", description = "The server's maximum heap.")
  private String heap = "1g";

  @Option(
      names = "--queries",
      paramLabel = "N",
      description =
          "The rankings to time, and to compare after each step. Each reads the next tenant.")
  private int queries = 500;

  @Option(names = "--keep", description = "Keep the data and the logs.")
  private boolean keep;

  @Mixin private ServerOptions launcher = new ServerOptions();

  private final ShardChannels channels = new ShardChannels();
  private final Random random = new Random(1);

  /** All tenants in random order. Queries take turns, so that none finds its tenant cached. */
  private final List<Integer> shuffled = new ArrayList<>();

  /** The last complete hour, which only {@link #changed} tenants get. */
  private final int endHour = (int) (System.currentTimeMillis() / TenantEvents.HOUR_MILLIS) - 1;

  private List<Integer> changed = List.of();
  private int turn;

  private TenantsRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    Runs.execute(new TenantsRun(), args);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (IntStream.of(tenants, days, ages, hours, queries).anyMatch(value -> value < 1)) {
      System.err.println("--tenants, --days, --ages, --hours and --queries must be at least 1");
      return 2;
    }
    if (ranges < 1 || Integer.bitCount(ranges) != 1) {
      System.err.println("--ranges must be a power of two");
      return 2;
    }
    IntStream.range(0, tenants).forEach(shuffled::add);
    Collections.shuffle(shuffled, random);
    try (channels) {
      run(Runs.cleanUpAtExit(launcher.directory(), keep));
    }
    return 0;
  }

  private void run(Path directory) throws IOException, InterruptedException {
    AgedServer server = start(directory);
    create(server);
    age(server);
    // This also warms up the query path.
    compare(server, "aging");
    timeQueries(server);
    kill(server);
    AgingRun.report("restart after SIGKILL: %.1f s", server.start());
    compare(server, "the restart");

    BackupTrial backups = new BackupTrial(directory.resolve("backup"));
    backUp(server, backups, "backup");
    changed = nextTenants(Math.min(tenants, CHANGED_TENANTS));
    writeHourly(server, changed, endHour, endHour + 1);
    backUp(server, backups, "incremental backup after writes to " + changed.size() + " tenants");
    kill(server);

    AgedServer restored = start(Files.createDirectory(directory.resolve("restored")));
    backups.restore(restored);
    compare(restored, "the restore");
    kill(restored);
    AgingRun.report(
        "driver CPU: %d s",
        ProcessHandle.current().info().totalCpuDuration().orElseThrow().toSeconds());
  }

  private AgedServer start(Path directory) throws IOException, InterruptedException {
    AgedServer server =
        new AgedServer(
            launcher, directory, heap, "--ranges=" + ranges, "--metrics-max-metrics=200");
    server.start();
    return server;
  }

  private void kill(AgedServer server) throws IOException {
    server.kill();
    channels.retainOnly(List.of());
  }

  private void create(AgedServer server) {
    var admin = AdminServiceGrpc.newBlockingStub(channels.channel(server.address()));
    AtomicInteger next = new AtomicInteger();
    Runnable creator =
        () -> {
          for (int i = next.getAndIncrement(); i < tenants; i = next.getAndIncrement()) {
            var request =
                CreateNamespaceRequest.newBuilder().setNamespace(TenantEvents.definition(i));
            var _ = admin.withDeadlineAfter(1, TimeUnit.MINUTES).createNamespace(request.build());
          }
        };
    AgingRun.report(
        "creating %,d tenants on %d ranges: %.1f s",
        tenants, ranges, timeOnThreads(CREATORS, creator));
  }

  private static double timeOnThreads(int threads, Runnable task) {
    long started = System.nanoTime();
    Stream.generate(() -> CompletableFuture.runAsync(task, run -> new Thread(run).start()))
        .limit(threads)
        .toList()
        .forEach(CompletableFuture::join);
    return (System.nanoTime() - started) / 1e9;
  }

  private int firstHour() {
    return endHour - hours - days * 24;
  }

  private void age(AgedServer server) throws IOException, InterruptedException {
    int hourlyFrom = endHour - hours;
    int hoursPerPass = (days + ages - 1) / ages * 24;
    for (int from = firstHour(); from < endHour; ) {
      boolean bulk = from < hourlyFrom;
      int to =
          bulk
              ? Math.min(hourlyFrom, from + hoursPerPass)
              : Math.min(endHour, from + HOURS_PER_REPORT);
      long started = System.nanoTime();
      double cpu = server.cpuSeconds();
      long retries = bulk ? writeBulk(server, from, to) : writeHourly(server, shuffled, from, to);
      AgingRun.report(
          "age %d d %d h, %s: %,d events in %.1f s, server CPU %.1f s, %d retries, live heap %d MiB",
          (to - firstHour()) / 24,
          (to - firstHour()) % 24,
          bulk ? "bulk" : "interleaved",
          (long) tenants * (to - from) * TenantEvents.PER_HOUR,
          (System.nanoTime() - started) / 1e9,
          server.cpuSeconds() - cpu,
          retries,
          server.liveHeapMebibytes());
      from = to;
    }
  }

  /** The history has no event ids, because a server of that age would have expired them. */
  private long writeBulk(AgedServer server, int from, int to)
      throws IOException, InterruptedException {
    BatchStream stream = new BatchStream(shard(server), ranges, BULK_DEPTH);
    try (ProgressBar progress = AgingRun.progress("tenants", tenants)) {
      for (int tenant = 0; tenant < tenants; tenant++) {
        for (int hour = from; hour < to; hour += BULK_HOURS) {
          int until = Math.min(to, hour + BULK_HOURS);
          for (var batch : TenantBatch.of(tenant, hour, until, ranges, /* withIds= */ false)) {
            stream.send(batch);
          }
        }
        progress.step();
      }
      return stream.finish();
    }
  }

  private long writeHourly(AgedServer server, List<Integer> written, int from, int to)
      throws IOException, InterruptedException {
    BatchStream stream = new BatchStream(shard(server), ranges, HOURLY_DEPTH);
    List<Integer> order = new ArrayList<>(written);
    try (ProgressBar progress = AgingRun.progress("tenant hours", order.size() * (to - from))) {
      for (int hour = from; hour < to; hour++) {
        // In a fixed order, the server would read its files sequentially.
        Collections.shuffle(order, random);
        for (int tenant : order) {
          for (var batch : TenantBatch.of(tenant, hour, hour + 1, ranges, /* withIds= */ true)) {
            stream.send(batch);
          }
          progress.step();
        }
      }
      return stream.finish();
    }
  }

  private Channel shard(AgedServer server) {
    return channels.channel(
        TopologyServiceGrpc.newBlockingStub(channels.channel(server.address()))
            .withDeadlineAfter(1, TimeUnit.MINUTES)
            .getTopology(GetTopologyRequest.getDefaultInstance())
            .getTopology()
            .getShards(0)
            .getAddress());
  }

  private static void backUp(AgedServer server, BackupTrial backups, String name)
      throws IOException, InterruptedException {
    long started = System.nanoTime();
    long bytes = backups.addIncremental(server);
    AgingRun.report("%s: %.1f s, %,d bytes", name, (System.nanoTime() - started) / 1e9, bytes);
  }

  private void timeQueries(AgedServer server) throws IOException {
    ListMultimap<TenantRanking, Double> millis = query(server, nextTenants(queries), 10);
    reportLatency("top 10 of a random tenant", millis.values());
    millis.asMap().forEach((ranking, each) -> reportLatency("  " + ranking, each));
  }

  private static void reportLatency(String name, Collection<Double> millis) {
    AgingRun.report(
        "%s: p50 %.1f ms, p99 %.1f ms",
        name.toLowerCase(Locale.ROOT).replace('_', ' '),
        Quantiles.median().compute(millis),
        Quantiles.percentiles().index(99).compute(millis));
  }

  /**
   * Resends the last hour of half the sample first. A lost event id then shows as a wrong count.
   */
  private void compare(AgedServer server, String step) throws IOException, InterruptedException {
    long started = System.nanoTime();
    List<Integer> sample = nextTenants(queries);
    changed.forEach(tenant -> sample.addAll(Collections.nCopies(RANKINGS.size(), tenant)));
    // The other half would show lost writes, which a resend repairs.
    List<Integer> resent = sample.stream().filter(tenant -> tenant % 2 == 0).distinct().toList();
    writeHourly(server, resent, endHour - 1, endHour);
    query(server, sample, TenantEvents.KEYS.size());
    AgingRun.report(
        "after %s: %d rankings equal the generator's (%.1f s), live heap %d MiB",
        step, sample.size(), (System.nanoTime() - started) / 1e9, server.liveHeapMebibytes());
  }

  /** Checks one ranking for each element, and returns the latencies. */
  private ListMultimap<TenantRanking, Double> query(AgedServer server, List<Integer> sample, int k)
      throws IOException {
    Channel channel = channels.channel(server.address());
    ListMultimap<TenantRanking, Double> millis = LinkedListMultimap.create();
    for (int tenant : sample) {
      TenantRanking ranking = RANKINGS.get(millis.size() % RANKINGS.size());
      int end = changed.contains(tenant) ? endHour + 1 : endHour;
      millis.put(ranking, ranking.check(channel, tenant, firstHour(), end, k, random));
    }
    return millis;
  }

  private List<Integer> nextTenants(int count) {
    List<Integer> next = new ArrayList<>();
    while (next.size() < count) {
      next.add(shuffled.get(turn++ % tenants));
    }
    return next;
  }
}
