package org.tallyring.benchmarks.rankings;

import static com.google.common.collect.ImmutableMultiset.toImmutableMultiset;

import com.google.common.util.concurrent.Futures;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.tallyring.benchmarks.rankings.Callers.Caller;
import org.tallyring.benchmarks.redis.RedisServer;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.load.keys.ZipfKeys;
import redis.clients.jedis.Jedis;

/** Measures the same events in Redis, in one sorted set per hour. */
final class RedisRows {

  private RedisRows() {}

  /** Loads the sets that the row reads into an empty server, and measures the row. */
  static void measure(String row, RedisServer redis, Events events, RankingsTable table) {
    try (Jedis writer = redis.connect();
        Jedis reader = redis.connect();
        NetworkLoop loop = NetworkLoop.start("redis-reader")) {
      String[] hours = loadSpan(writer, events, row.equals("redis-24h") ? 24 : Events.HOURS);
      Caller caller =
          new Caller(loop, () -> Futures.immediateFuture(reader.zunionstore("span", hours)));
      List<String> latest = List.of(hourlySet(Events.HOURS - 1));
      SteadyWrites.during(
          count -> RedisServer.increment(writer, latest, events::nextKey, count),
          () ->
              table.measure(
                  row,
                  () -> new ServerCpu(System.nanoTime(), redis.cpuNanos(), 0),
                  List.of(caller),
                  1,
                  List.of()));
    }
  }

  /** Loads the latest hours, and returns their sets. */
  private static String[] loadSpan(Jedis connection, Events events, int hours) {
    List<String> sets = new ArrayList<>();
    for (int hour = Events.HOURS - hours; hour < Events.HOURS; hour++) {
      load(connection, hourlySet(hour), events.keysOfHours(hour, hour + 1L));
      sets.add(hourlySet(hour));
    }
    return sets.toArray(String[]::new);
  }

  private static void load(Jedis connection, String set, int[] keys) {
    RedisServer.load(
        connection,
        set,
        Arrays.stream(keys).mapToObj(ZipfKeys::key).collect(toImmutableMultiset()));
  }

  private static String hourlySet(int hour) {
    return "hour:" + hour;
  }
}
