package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.overload.ServerLimits;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.ReplicaSetting;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCoordination;
import org.tallyring.shardserver.journal.inmemory.InMemoryArchive;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.shardserver.server.ShardServer;
import org.tallyring.shardserver.server.ShardServerSettings;

/** A shard in this process, and the commands that archive its namespace {@code shop}. */
final class ArchivedShop implements AutoCloseable {

  private final InMemoryCluster cluster = new InMemoryCluster();
  private final InMemoryCoordination coordination;
  private final ExecutorService acks = Executors.newSingleThreadExecutor();
  private final ShardServer shard;
  private final ManagedChannel channel;
  private final Path directory;
  private volatile Duration clockError = Duration.ZERO;

  ArchivedShop(Path directory, int ranges, int format) throws IOException {
    this.directory = directory;
    coordination = cluster.connect(ranges);
    shard =
        ShardServer.start(
            new ShardServerSettings(
                "test",
                "shard-1",
                "127.0.0.1",
                /* listen= */ "127.0.0.1",
                0,
                1,
                "",
                1,
                RangeSettings.DEFAULT,
                1,
                Duration.ZERO,
                1,
                ShardServerSettings.DEFAULT_COPY_BYTES_PER_SECOND,
                Duration.ZERO,
                ServerSecurity.NONE,
                ServerLimits.DEFAULT,
                0,
                format,
                ReplicaSetting.DEFAULT,
                ShardServerSettings.NodeRoles.NONE),
            coordination,
            new InMemoryJournals(cluster.ranges(), acks),
            new InMemoryArchive(),
            new ShardClock(() -> Instant.now().plus(clockError), System::nanoTime),
            new SimpleMeterRegistry());
    channel = ManagedChannelBuilder.forAddress("127.0.0.1", shard.port()).usePlaintext().build();
    await()
        .until(() ->
            coordination.watch().view().format() == format
                && coordination.watch().view().ranges().stream().allMatch(RangeRecord::getServing));
  }

  void shiftClock(Duration error) {
    clockError = error;
  }

  /** Runs a command, in which {@code ~} is the directory. */
  Shell.Outcome attempt(String line) {
    return new Shell().run(words(line));
  }

  /** As {@link #attempt}, on a terminal. */
  Shell.Outcome reply(String reply, String line) {
    return new Shell().runOnTerminal(reply, words(line));
  }

  private String[] words(String line) {
    return Splitter.on(' ')
        .splitToStream(line + " --server " + address())
        .map(word -> word.replace("~", directory.toString()))
        .toArray(String[]::new);
  }

  Shell.Outcome run(String line) {
    Shell.Outcome outcome = attempt(line);
    assertThat(outcome.exitCode()).as("%s: %s", line, outcome).isZero();
    return outcome;
  }

  /** Returns the error of a command that must fail. */
  String fail(String line) {
    Shell.Outcome outcome = attempt(line);
    assertThat(outcome.exitCode()).as("%s: %s", line, outcome).isNotZero();
    return outcome.err();
  }

  void create(String namespace) {
    run("namespace create " + namespace + " --metrics clicks,views");
  }

  void delete() {
    run("namespace delete shop");
  }

  void export(String archive) {
    run("export --events --namespace shop --to ~/" + archive);
  }

  Shell.Outcome replay(String archive, String namespace) {
    return run("replay --create --delete-keys ~/" + archive + " --namespace " + namespace);
  }

  static Increment.Builder click(String key) {
    return Increment.newBuilder().setKey(ByteString.copyFromUtf8(key)).setMetric("clicks");
  }

  /** One click with an id. By its number, it has a time, a second amount, both or neither. */
  static Increment event(String key, int number) {
    Increment.Builder event = click(key).setEventId(ByteString.copyFromUtf8("e" + number));
    Amount one = Amount.newBuilder().setInteger(1).build();
    if (number % 2 == 0) {
      event.setEventTimeMillis(1_700_000_000_000L + number);
    }
    return (number % 3 == 0
            ? event.clearMetric().putAmounts("clicks", one).putAmounts("views", one)
            : event)
        .build();
  }

  void record(String namespace, List<Increment> increments) {
    CounterServiceGrpc.newBlockingStub(channel)
        .record(
            RecordRequest.newBuilder()
                .setNamespace(namespace)
                .addAllIncrements(increments)
                .build());
  }

  long clicks(String namespace, String key) {
    return counts(namespace, "clicks", WindowSelector.getDefaultInstance(), List.of(key)).get(0);
  }

  List<Long> counts(String namespace, String metric, WindowSelector window, List<String> keys) {
    return CounterServiceGrpc.newBlockingStub(channel)
        .getCounts(
            GetCountsRequest.newBuilder()
                .setNamespace(namespace)
                .setMetric(metric)
                .setWindow(window)
                .addAllKeys(keys.stream().map(ByteString::copyFromUtf8).toList())
                .build())
        .getCountsList()
        .stream()
        .map(KeyCount::getCount)
        .toList();
  }

  String address() {
    return "127.0.0.1:" + shard.port();
  }

  NamespaceDefinition definition(String namespace) {
    return coordination.namespaces().read(namespace).join().value();
  }

  /** Waits until the shard's view, which its writes use, has the stored definition. */
  void awaitView(String namespace) {
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> definition(namespace).equals(coordination.view().namespaces().get(namespace)));
  }

  /** Stops the shard from learning of changes, as if its watches lagged. */
  void holdViews() {
    coordination.holdViews();
  }

  ManagedChannel channel() {
    return channel;
  }

  List<Path> files(String archive, String suffix) throws IOException {
    try (Stream<Path> files = Files.walk(directory.resolve(archive))) {
      return files.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
    }
  }

  @Override
  public void close() {
    channel.shutdownNow();
    shard.close();
    coordination.close();
    acks.shutdown();
  }
}
