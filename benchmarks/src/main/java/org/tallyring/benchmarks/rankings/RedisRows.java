package org.tallyring.benchmarks.rankings;

import static com.google.common.collect.ImmutableMultiset.toImmutableMultiset;

import com.google.common.io.Closer;
import com.google.common.util.concurrent.Futures;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.tallyring.benchmarks.rankings.Callers.Caller;
import org.tallyring.benchmarks.redis.RedisServer;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.load.keys.ZipfKeys;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol.Command;

/** Measures the same events in Redis, in a sorted set for all time and one per hour. */
final class RedisRows {

  private static final String ALL_TIME = "all";

  private RedisRows() {}

  /** Loads the sets that the row reads into an empty server, and measures the row. */
  static void measure(String row, RedisServer redis, Events events, RankingsTable table)
      throws IOException {
    boolean ranks = row.equals("redis-ranks");
    try (Closer closer = Closer.create()) {
      Jedis writer = closer.register(redis.connect());
      Function<Jedis, Object> command;
      if (ranks) {
        load(writer, ALL_TIME, events.keysOfHours(0, Events.HOURS));
        command = reader -> reader.zrevrank(ALL_TIME, events.anyKey());
      } else {
        String[] hours = loadSpan(writer, events, row.equals("redis-24h") ? 24 : Events.HOURS);
        command = reader -> reader.zunionstore("span", hours);
      }
      List<Caller> callers = new ArrayList<>();
      for (int i = 0; i < (ranks ? TallyringRows.RANK_CALLERS : 1); i++) {
        Jedis connection = closer.register(redis.connect());
        NetworkLoop loop = NetworkLoop.start("redis-reader");
        closer.register(loop::close);
        callers.add(new Caller(loop, () -> Futures.immediateFuture(command.apply(connection))));
      }
      SteadyWrites.during(
          count -> increment(writer, ranks ? ALL_TIME : hourlySet(Events.HOURS - 1), events, count),
          () ->
              table.measure(
                  row,
                  () -> new ServerCpu(System.nanoTime(), redis.cpuNanos(), 0),
                  callers,
                  ranks ? Duration.ZERO : Callers.REFRESH_PAUSE,
                  Duration.ofSeconds(1),
                  1,
                  List.of()));
    }
  }

  /** Measures threads that each wait for a command on random keys, on a connection of their own. */
  static double waitingRate(String command, RedisServer redis, Events events, Duration length)
      throws IOException {
    try (Closer closer = Closer.create()) {
      Jedis writer = closer.register(redis.connect());
      load(writer, ALL_TIME, events.keysOfHours(0, Events.HOURS));
      List<Callable<?>> calls = new ArrayList<>();
      for (int i = 0; i < WaitingThreads.COUNT; i++) {
        Jedis connection = closer.register(redis.connect());
        calls.add(
            () -> connection.sendCommand(Command.valueOf(command), ALL_TIME, events.anyKey()));
      }
      return WaitingThreads.rateDuring(
          count -> increment(writer, ALL_TIME, events, count), calls, length.dividedBy(2), length);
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

  private static void increment(Jedis connection, String set, Events events, int count) {
    RedisServer.increment(connection, List.of(set), events::nextKey, count);
  }

  private static String hourlySet(int hour) {
    return "hour:" + hour;
  }
}
