package org.tallyring.benchmarks.rankings;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multiset;
import com.google.common.io.Closer;
import com.google.common.primitives.Ints;
import com.google.common.util.concurrent.Futures;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.tallyring.benchmarks.rankings.Callers.Caller;
import org.tallyring.benchmarks.redis.RedisServer;
import org.tallyring.benchmarks.redis.RespConnection;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.load.keys.ZipfKeys;

/** Measures the same events in Redis, in a sorted set for all time and one per hour. */
final class RedisRows {

  private static final String ALL_TIME = "all";
  private static final int MEMBERS_PER_CALL = 1_000;

  private RedisRows() {}

  /** Loads the sets that the row reads into an empty server, and measures the row. */
  static void measure(String row, RedisServer redis, Events events, RankingsTable table)
      throws IOException {
    boolean ranks = row.equals("redis-ranks");
    try (Closer closer = Closer.create()) {
      RespConnection writer = closer.register(redis.connect());
      Supplier<String[]> command;
      if (ranks) {
        load(writer, ALL_TIME, events.keysOfHours(0, Events.HOURS));
        command = () -> new String[] {"ZREVRANK", ALL_TIME, events.anyKey()};
      } else {
        String[] union = loadSpan(writer, events, row.equals("redis-24h") ? 24 : Events.HOURS);
        command = () -> union;
      }
      List<Caller> callers = new ArrayList<>();
      for (int i = 0; i < (ranks ? TallyringRows.RANK_CALLERS : 1); i++) {
        RespConnection connection = closer.register(redis.connect());
        NetworkLoop loop = NetworkLoop.start("redis-reader");
        closer.register(loop::close);
        callers.add(
            new Caller(loop, () -> Futures.immediateFuture(connection.call(command.get()))));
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
      RespConnection writer = closer.register(redis.connect());
      load(writer, ALL_TIME, events.keysOfHours(0, Events.HOURS));
      List<Callable<?>> calls = new ArrayList<>();
      for (int i = 0; i < WaitingThreads.COUNT; i++) {
        RespConnection connection = closer.register(redis.connect());
        calls.add(() -> connection.call(command, ALL_TIME, events.anyKey()));
      }
      return WaitingThreads.rateDuring(
          count -> increment(writer, ALL_TIME, events, count), calls, length.dividedBy(2), length);
    }
  }

  /** Loads the latest hours, and returns the command that merges them. */
  private static String[] loadSpan(RespConnection connection, Events events, int hours)
      throws IOException {
    List<String> union = new ArrayList<>(List.of("ZUNIONSTORE", "span", Integer.toString(hours)));
    for (int hour = Events.HOURS - hours; hour < Events.HOURS; hour++) {
      load(connection, hourlySet(hour), events.keysOfHours(hour, hour + 1L));
      union.add(hourlySet(hour));
    }
    return union.toArray(String[]::new);
  }

  /** Adds each key once with its count, which is much faster than an increment per event. */
  private static void load(RespConnection connection, String set, int[] keys) throws IOException {
    for (List<Multiset.Entry<Integer>> members :
        Iterables.partition(HashMultiset.create(Ints.asList(keys)).entrySet(), MEMBERS_PER_CALL)) {
      List<String> words = new ArrayList<>(List.of("ZADD", set));
      members.forEach(
          member ->
              Collections.addAll(
                  words,
                  Integer.toString(member.getCount()),
                  ZipfKeys.key(Objects.requireNonNull(member.getElement()))));
      connection.call(words.toArray(String[]::new));
    }
  }

  private static void increment(RespConnection connection, String set, Events events, int count)
      throws IOException {
    connection.pipeline(
        Stream.generate(() -> new String[] {"ZINCRBY", set, "1", events.nextKey()})
            .limit(count)
            .toList());
  }

  private static String hourlySet(int hour) {
    return "hour:" + hour;
  }
}
