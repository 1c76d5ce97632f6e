package org.tallyring.benchmarks.figures;

import com.google.common.collect.Lists;
import com.google.common.net.HostAndPort;
import com.google.common.util.concurrent.Futures;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.tallyring.benchmarks.process.Endpoint;
import org.tallyring.benchmarks.process.ServerProcesses;
import org.tallyring.benchmarks.rankings.SteadyWrites;
import org.tallyring.benchmarks.redis.RedisServer;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.v1.RecordRequest;
import redis.clients.jedis.Jedis;

/** Runs the two load generators, each with one call in flight on each of 50 connections. */
final class Generators {

  private static final String CONNECTIONS = "50";
  private static final int FIRST_REDIS_REQUESTS = 1_000;

  private final Path directory;
  private final Path program;

  /** The latest rates, because {@code redis-benchmark} takes a number of requests and no time. */
  private final Map<Call, Double> redisRates = new EnumMap<>(Call.class);

  /** Compiles {@code grpc-calls}, and writes the requests of each call. */
  Generators(Path root, Path directory) throws IOException, InterruptedException {
    this.directory = directory;
    program = directory.resolve("grpc-calls");
    Path source = root.resolve("benchmarks/src/main/c/grpc-calls.c");
    ServerProcesses.run(
        List.of("cc", "-O2", "-o", program.toString(), source.toString(), "-lnghttp2"));
    Random random = new Random(1);
    for (Call call : Call.values()) {
      try (var file =
          new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(requests(call))))) {
        for (int i = 0; i < call.requests(); i++) {
          byte[] request = call.request(random).toByteArray();
          file.writeInt(request.length);
          file.write(request);
        }
      }
    }
  }

  private Path requests(Call call) {
    return directory.resolve(call + ".requests");
  }

  Sample onTallyring(Call call, Endpoint server, TallyringClient client, int seconds) {
    HostAndPort address = HostAndPort.fromString(server.address());
    List<String> command =
        Lists.newArrayList(
            program.toString(),
            address.getHost(),
            Integer.toString(address.getPort()),
            call.path,
            requests(call).toString(),
            CONNECTIONS,
            Integer.toString(seconds));
    if (call.writes()) {
      command.add(Integer.toString(RecordRequest.REQUEST_ID_FIELD_NUMBER));
    }
    SteadyWrites.Writer writer =
        count ->
            IntStream.range(0, count).forEach(i -> client.record(Shop.METRIC, Shop.anyProduct()));
    return measure(call, writer, () -> Sample.ofGrpcCalls(ServerProcesses.run(command)));
  }

  Sample onRedis(Call call, RedisServer server, int seconds) {
    try (Jedis redis = server.connect()) {
      Double rate = redisRates.get(call);
      long requests = rate == null ? FIRST_REDIS_REQUESTS : Math.round(rate * seconds);
      List<String> arguments = Lists.newArrayList("-c", CONNECTIONS, "-n", Long.toString(requests));
      arguments.addAll(call.redisArguments(redis));
      Sample sample =
          measure(
              call,
              count -> RedisServer.increment(redis, Shop.SETS, Shop::anyProduct, count),
              () -> Sample.ofRedisBenchmark(server.benchmark(arguments)));
      redisRates.put(call, sample.perSecond());
      return sample;
    }
  }

  /** Reads run during steady writes, or every ranking would be unchanged and cached. */
  private static Sample measure(Call call, SteadyWrites.Writer writer, Callable<Sample> load) {
    FutureTask<Sample> sample = new FutureTask<>(load);
    if (call.writes()) {
      sample.run();
    } else {
      SteadyWrites.during(writer, sample);
    }
    return Objects.requireNonNull(Futures.getUnchecked(sample));
  }
}
