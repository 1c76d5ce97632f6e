package org.tallyring.benchmarks.scaling;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.benchmarks.process.ServerProcesses;
import org.tallyring.load.process.ServerProcess;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetRankRequest;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures a standalone's CPU time per call, compared with empty handlers in a JVM with the same
 * flags.
 */
@Command(
    name = "benchmarks/run overhead",
    showDefaultValues = true,
    description =
        "Prints the server CPU per call for 50 connections and 20,000 keys, without JIT compilation.")
public final class OverheadRun implements Callable<Integer> {
  private static final int CONNECTIONS = 50;
  private static final int KEYS = 20_000;
  private static final String CLICKS = "/v1/namespaces/default/metrics/clicks";
  private static final WindowSelector ALL =
      WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL).build();

  private interface Call {
    void make(int connection, int key) throws IOException;
  }

  private record Row(String name, Call ours, Call empty) {}

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description = "The number of tables. The first ones are the warm-up.")
  private int rounds = 6;

  @Option(names = "--seconds", paramLabel = "S", description = "The length of each measurement.")
  private int seconds = 5;

  @Option(names = "--empty-server", hidden = true)
  private String emptyServer = "benchmarks/scripts/EmptyServer.java";

  @Mixin private ScalingCluster.Options options = new ScalingCluster.Options();

  private final ExecutorService callers = Executors.newFixedThreadPool(CONNECTIONS);

  private OverheadRun() {
    options.ranges = 8;
  }

  /** Runs the benchmark. */
  public static void main(String[] args) {
    System.setProperty("http.maxConnections", Integer.toString(CONNECTIONS));
    System.exit(new CommandLine(new OverheadRun()).execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException, ExecutionException {
    Path directory = ServerProcess.directory(options.data);
    ServerProcesses servers = new ServerProcesses(options.tally, directory);
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  servers.close();
                  ScalingCluster.delete(directory);
                }));
    Process ours =
        servers.start(
            "standalone",
            List.of(
                "--port=" + options.port,
                "--ranges=" + options.ranges,
                "--data=" + directory.resolve("data")));
    Process empty = servers.launch("empty", emptyCommand(ours.info()));
    List<Row> rows = prepare();
    servers.awaitReady(empty);
    for (int round = 1; round <= rounds; round++) {
      System.out.printf(
          "%n| Round %d | Ours, us | Empty, us | Ratio |%n|---|--:|--:|--:|%n", round);
      Map<Call, Double> baselines = new HashMap<>();
      for (Row row : rows) {
        double micros = measure(ours, row.ours());
        Double known = baselines.get(row.empty());
        double baseline = known == null ? measure(empty, row.empty()) : known;
        baselines.put(row.empty(), baseline);
        System.out.printf(
            Locale.ROOT,
            "| %s | %,.0f | %,.0f | %.1f |%n",
            row.name(),
            micros,
            baseline,
            micros / baseline);
      }
    }
    return 0;
  }

  private int emptyPort() {
    return options.port + 100;
  }

  private List<String> emptyCommand(ProcessHandle.Info standalone) {
    List<String> arguments = List.of(standalone.arguments().orElseThrow());
    int jar = arguments.indexOf("-jar");
    List<String> command = new ArrayList<>(arguments.subList(0, jar));
    command.add(0, standalone.command().orElseThrow());
    command.addAll(
        List.of("-cp", arguments.get(jar + 1), emptyServer, Integer.toString(emptyPort())));
    return command;
  }

  private List<Row> prepare() throws IOException {
    List<Channel> ours = channels(options.port);
    List<Channel> empty = channels(emptyPort());
    for (int first = 0; first < KEYS; first += 1_000) {
      record(ours.get(0), first, 1_000);
    }
    Call small = emptyLike(CLICKS + "/top-k?k=10");
    Call grpc = (connection, key) -> count(empty.get(connection), key);
    return List.of(
        new Row(
            "REST count of a key",
            (connection, key) -> get(options.port, CLICKS + "/counts/key-" + key),
            small),
        new Row("gRPC count of a key", (connection, key) -> count(ours.get(connection), key), grpc),
        new Row(
            "gRPC rank",
            (connection, key) ->
                TopKServiceGrpc.newBlockingStub(ours.get(connection))
                    .getRank(
                        GetRankRequest.newBuilder()
                            .setMetric("clicks")
                            .setWindow(ALL)
                            .setKey(key(key))
                            .build()),
            grpc),
        new Row(
            "REST top 10", (connection, key) -> get(options.port, CLICKS + "/top-k?k=10"), small),
        new Row(
            "REST top 1,000",
            (connection, key) -> get(options.port, CLICKS + "/top-k?k=1000"),
            emptyLike(CLICKS + "/top-k?k=1000")),
        new Row(
            "gRPC `Record` of one increment",
            (connection, key) -> record(ours.get(connection), key, 1),
            grpc));
  }

  /** An empty call whose response is as long as that of a path. */
  private Call emptyLike(String path) throws IOException {
    // A prefix needs a scan, which does not lag behind the writes.
    String sized = "/bytes?" + get(options.port, path + "&prefix=key");
    return (connection, key) -> get(emptyPort(), sized);
  }

  private static List<Channel> channels(int port) {
    return Stream.<Channel>generate(
            () ->
                Grpc.newChannelBuilder("127.0.0.1:" + port, InsecureChannelCredentials.create())
                    .build())
        .limit(CONNECTIONS)
        .toList();
  }

  private static ByteString key(int key) {
    return ByteString.copyFromUtf8("key-" + key);
  }

  private static void record(Channel channel, int firstKey, int keys) {
    RecordRequest.Builder request = RecordRequest.newBuilder();
    for (int key = firstKey; key < firstKey + keys; key++) {
      request.addIncrementsBuilder().setMetric("clicks").setKey(key(key)).setDelta(key + 1L);
    }
    CounterServiceGrpc.newBlockingStub(channel).record(request.build());
  }

  private static void count(Channel channel, int key) {
    CounterServiceGrpc.newBlockingStub(channel)
        .getCounts(
            GetCountsRequest.newBuilder()
                .setMetric("clicks")
                .setWindow(ALL)
                .addKeys(key(key))
                .build());
  }

  /** Returns the length of the body. An error status throws. */
  private static long get(int port, String path) throws IOException {
    URLConnection request = URI.create("http://127.0.0.1:" + port + path).toURL().openConnection();
    request.setRequestProperty("accept", "*/*");
    try (InputStream body = request.getInputStream()) {
      return body.transferTo(OutputStream.nullOutputStream());
    }
  }

  private double measure(Process server, Call call)
      throws InterruptedException, ExecutionException {
    Map<String, Long> pids = Map.of("server", server.pid());
    Map<Path, ThreadWork> before = ThreadWork.read(pids);
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    long calls = 0;
    for (Future<Long> caller :
        IntStream.range(0, CONNECTIONS)
            .mapToObj(connection -> callers.submit(() -> repeat(call, connection, end)))
            .toList()) {
      calls += caller.get();
    }
    return ThreadWork.between(before, ThreadWork.read(pids)).stream()
            .filter(thread -> !thread.compiler())
            .mapToDouble(ThreadWork::cpuNanos)
            .sum()
        / 1e3
        / calls;
  }

  private static long repeat(Call call, int connection, long endNanos) throws IOException {
    long calls = 0;
    for (; System.nanoTime() - endNanos < 0; calls++) {
      call.make(connection, ThreadLocalRandom.current().nextInt(KEYS));
    }
    return calls;
  }
}
