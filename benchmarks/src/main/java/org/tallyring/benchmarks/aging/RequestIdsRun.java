package org.tallyring.benchmarks.aging;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import me.tongfei.progressbar.ProgressBar;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.TallyringClient;
import org.tallyring.load.process.ServerProcess;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.proto.v1.RowResults;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.Window;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Sends quota calls that each have a new request id, and retries some after a crash.
 *
 * <p>Unary calls would take most of an hour, so it streams the batches into which a shard converts
 * them. The ranges store the same state. A round has one call for each key.
 */
@Command(
    name = "benchmarks/run requests",
    description = {
      "Sends quota calls (100 per month, 1,000 keys) with their own request ids to a standalone,",
      "kills it, and retries a sample. Exits with 1 if an outcome differs from the generator's."
    })
public final class RequestIdsRun implements Callable<Integer> {

  private static final String NAMESPACE = "api";
  private static final String METRIC = "calls";
  private static final int KEYS = 1_000;
  private static final int MAXIMUM = 100;
  private static final int RETRY_EVERY = 50;

  @Option(
      names = "--rounds",
      description = "The number of calls per key. Default: ${DEFAULT-VALUE}.")
  private int rounds = 7_200;

  @Option(names = "--data", description = "Where to create the server's temporary directory.")
  private @Nullable Path data;

  @Mixin private LauncherOptions launcher = new LauncherOptions();

  private final KeyHash hash = new KeyHash(NAMESPACE);
  private final long resetMillis =
      YearMonth.now(ZoneOffset.UTC).plusMonths(1).atDay(1).toEpochDay() * AgingWorkload.Day.MILLIS;

  private RequestIdsRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    System.exit(new CommandLine(new RequestIdsRun()).execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException, StatusException {
    AgedServer server = new AgedServer(launcher, ServerProcess.directory(data), "");
    server.cleanUpAtExit(false);
    server.start();
    try (TallyringClient client = TallyringClient.builder().servers(server.address()).build()) {
      client.namespaces().create(NAMESPACE, List.of(METRIC));
    }
    System.out.printf("empty: live heap %d MiB%n", server.liveHeapMebibytes());
    send(server, IntStream.range(0, rounds).toArray(), Outcome.OUTCOME_APPLIED);
    server.kill();
    System.out.printf("restart after SIGKILL: %.1f s%n", server.start());
    IntStream retried =
        IntStream.range(0, rounds)
            .filter(round -> round < MAXIMUM || (rounds - 1 - round) % RETRY_EVERY == 0);
    send(server, retried.toArray(), Outcome.OUTCOME_DUPLICATE);
    // A new call reports its key's count, which the retries must not have changed.
    send(server, new int[] {rounds}, Outcome.OUTCOME_APPLIED);
    return 0;
  }

  private void send(AgedServer server, int[] selected, Outcome outcome)
      throws IOException, InterruptedException, StatusException {
    ManagedChannel channel =
        Grpc.newChannelBuilder(server.address(), InsecureChannelCredentials.create()).build();
    long started = System.nanoTime();
    try (ProgressBar progress = AgingRun.progress("rounds", selected.length)) {
      RangeTable ranges =
          new RangeTable(
              TopologyServiceGrpc.newBlockingStub(channel)
                  .getTopology(GetTopologyRequest.getDefaultInstance())
                  .getTopology()
                  .getRangeCount());
      var stream = CounterServiceGrpc.newBlockingV2Stub(channel).recordStream();
      Map<ByteString, RowResults> expected = new HashMap<>();
      for (int round : selected) {
        List<RecordStreamRequest> calls =
            IntStream.range(0, KEYS).mapToObj(key -> request(ranges, round, key)).toList();
        RowResults results = results(round);
        calls.forEach(call -> expected.put(call.getSessionId(), results));
        stream.write(calls.get(0).toBuilder().addAllTogether(calls.subList(1, KEYS)).build());
        // Only rejected rounds overlap, because their order does not affect their outcomes.
        int inFlight = round < MAXIMUM || round == selected[selected.length - 1] ? 0 : 2 * KEYS;
        while (expected.size() > inFlight) {
          check(Objects.requireNonNull(stream.read(), "the stream ended"), outcome, expected);
        }
        progress.step();
      }
    } finally {
      channel.shutdownNow();
    }
    System.out.printf(
        "%d calls in %.0f s, all %s with the expected decision: live heap %d MiB%n",
        (long) selected.length * KEYS,
        (System.nanoTime() - started) / 1e9,
        outcome,
        server.liveHeapMebibytes());
    server.warnings().forEach(System.out::println);
  }

  private RecordStreamRequest request(RangeTable ranges, int round, int keyNumber) {
    ByteString key = ByteString.copyFromUtf8("customer-" + keyNumber);
    long keyHash = hash.hash(key.toByteArray());
    byte[] id = Hashing.murmur3_128().hashLong((long) round * KEYS + keyNumber).asBytes();
    return RecordStreamRequest.newBuilder()
        .setSessionId(ByteString.copyFrom(id))
        .setBatch(
            RecordBatch.newBuilder()
                .setNamespace(NAMESPACE)
                .setRangeId(ranges.rangeOf(keyHash))
                .setSequence(1)
                .setRequestFingerprint(keyHash | 1)
                .setRejectionIsFinal(true)
                .setReturnCounts(true)
                .addIncrementIndexes(0)
                .addMetrics(METRIC)
                .addMetricIndexes(0)
                .setKeys(key)
                .addKeyLengths(key.size())
                .addDeltas(0)
                .addValues(1)
                .addQuotas(Quota.newBuilder().setMaximum(MAXIMUM).setPer(Window.WINDOW_MONTH))
                .addQuotaIndexes(1))
        .build();
  }

  private RowResults results(int round) {
    RowResults.Builder results =
        RowResults.newBuilder()
            .addCounts(Math.min(round + 1, MAXIMUM))
            .addResetTimesMillis(resetMillis);
    return (round < MAXIMUM ? results : results.addRejectedRows(0)).build();
  }

  private static void check(
      RecordStreamResponse response, Outcome outcome, Map<ByteString, RowResults> expected) {
    RowResults results = expected.remove(response.getSessionId());
    if (response.getOutcome() != outcome
        || !response.getResults().toBuilder().clearDecisions().build().equals(results)) {
      throw new IllegalStateException(
          "response: "
              + response.toBuilder().clearTogether()
              + " (expected: "
              + outcome
              + ", "
              + results
              + ")");
    }
    response.getTogetherList().forEach(each -> check(each, outcome, expected));
  }
}
