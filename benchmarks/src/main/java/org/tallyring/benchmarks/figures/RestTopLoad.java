package org.tallyring.benchmarks.figures;

import com.google.common.collect.Iterables;
import java.io.IOException;
import java.time.Duration;
import org.tallyring.benchmarks.process.Endpoint;
import org.tallyring.benchmarks.redis.RedisServer;

/**
 * Reads the top 10 of all time without writes, on connections with one request each. Both sides
 * have a compiled client, because a Java client would cost more than the server.
 */
enum RestTopLoad implements Load {
  REST_TOP;

  private static final int CONNECTIONS = 50;

  /** The benchmark of Redis takes a number of requests instead of a duration. */
  private static final int REDIS_REQUESTS_PER_SECOND = 75_000;

  @Override
  public Sample onTallyring(Endpoint server, Duration length)
      throws IOException, InterruptedException {
    return new RestLoad(server, CONNECTIONS, 1).wrk(length, server.url("/top-k?window=all&k=10"));
  }

  @Override
  public Sample onRedis(RedisServer server, Duration length)
      throws IOException, InterruptedException {
    String arguments =
        "-c %s -n %s ZREVRANGE %s 0 9 WITHSCORES"
            .formatted(
                CONNECTIONS,
                REDIS_REQUESTS_PER_SECOND * length.toSeconds(),
                Iterables.getLast(RedisServer.sets()));
    String report = server.benchmark(arguments.split(" "));
    return new Sample(RestLoad.sum(report, "([\\d.]+) requests per second"), null, null, null, 0);
  }
}
