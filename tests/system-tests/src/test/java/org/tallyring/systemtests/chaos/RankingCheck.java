package org.tallyring.systemtests.chaos;

import com.google.protobuf.Timestamp;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;

/**
 * Checks the rankings of one metric. A count must include everything acknowledged before the
 * ranking's {@code as_of}, and nothing that was never sent. These bounds on all keys also bound
 * each rank. Once every increment is acknowledged, they allow only one ranking. Thread-safe.
 */
final class RankingCheck {

  private record Bounds(long atLeast, long atMost) {
    static final Bounds ZERO = new Bounds(0, 0);

    Bounds plus(Bounds other) {
      return new Bounds(atLeast + other.atLeast, atMost + other.atMost);
    }

    boolean allow(long value) {
      return value >= atLeast && value <= atMost;
    }

    @Override
    public String toString() {
      return atLeast + ".." + atMost;
    }
  }

  private record Acknowledgement(Sent sent, long atMillis) {}

  private static final long MINUTE_MILLIS = 60_000;

  /** A complete ranking must include older acknowledgements, whatever its {@code as_of}. */
  private static final long MAX_AGE_MILLIS = 5 * MINUTE_MILLIS;

  final String metric;
  private final Map<String, Bounds> allTime = new HashMap<>();
  private final NavigableMap<Long, Map<String, Bounds>> byMinute = new TreeMap<>();
  private final Deque<Acknowledgement> recent = new ArrayDeque<>();
  private final LongSupplier clockMillis;

  RankingCheck(String metric, LongSupplier clockMillis) {
    this.metric = metric;
    this.clockMillis = clockMillis;
  }

  /** Must be called before the increment is sent. */
  synchronized void sending(Sent sent) {
    if (sent.metric().equals(metric)) {
      add(sent, new Bounds(0, sent.delta()));
    }
  }

  synchronized void acknowledged(Sent sent) {
    if (sent.metric().equals(metric)) {
      add(sent, new Bounds(sent.delta(), 0));
      long now = clockMillis.getAsLong();
      recent.addFirst(new Acknowledgement(sent, now));
      while (recent.getLast().atMillis() < now - MAX_AGE_MILLIS) {
        recent.removeLast();
      }
    }
  }

  private void add(Sent sent, Bounds change) {
    allTime.merge(sent.key(), change, Bounds::plus);
    byMinute
        .computeIfAbsent(minute(sent), first -> new HashMap<>())
        .merge(sent.key(), change, Bounds::plus);
  }

  private static long minute(Sent sent) {
    return sent.timeMillis() - sent.timeMillis() % MINUTE_MILLIS;
  }

  /** Describes the first error in the response to a query for the top K or for a rank. */
  Optional<String> difference(QueryRequest request, QueryResponse response) {
    if (lacksRanges(response.getLabel()) && !request.getAllowPartial()) {
      return Optional.of("a successful result lacks ranges");
    }
    Map<String, Bounds> counts = counts(response.getLabel());
    List<QueryRow> rows =
        response.getTotal().getRowsList().stream().filter(row -> row.getRank() > 0).toList();
    String wanted = request.getRankOf().toStringUtf8();
    long next = wanted.isEmpty() || rows.isEmpty() ? 1 : rows.get(0).getRank();
    Set<String> listed = new HashSet<>();
    for (QueryRow row : rows) {
      String key = row.getKey().toStringUtf8();
      Bounds count = counts.getOrDefault(key, Bounds.ZERO);
      Bounds rank =
          new Bounds(rank(row, counts, Bounds::atLeast), rank(row, counts, Bounds::atMost));
      if (row.getCount() == 0 || !count.allow(row.getCount())) {
        return Optional.of("count of %s: %d (expected: %s)".formatted(key, row.getCount(), count));
      }
      if (!rank.allow(row.getRank())) {
        return Optional.of("rank of %s: %d (expected: %s)".formatted(key, row.getRank(), rank));
      }
      if (row.getRank() != next++ || !listed.add(key)) {
        return Optional.of("a row is skipped or repeated at " + key);
      }
    }
    return counts.keySet().stream()
        .filter(key -> wanted.isEmpty() ? rows.size() < request.getK() : key.equals(wanted))
        .filter(key -> counts.getOrDefault(key, Bounds.ZERO).atLeast() > 0 && !listed.contains(key))
        .findFirst()
        .map(key -> key + " is missing");
  }

  /** The row's rank if all other keys are at one of their bounds. The keys must be ASCII. */
  private static long rank(QueryRow row, Map<String, Bounds> counts, ToLongFunction<Bounds> bound) {
    String key = row.getKey().toStringUtf8();
    long rank = 1;
    for (Map.Entry<String, Bounds> other : counts.entrySet()) {
      long lead = bound.applyAsLong(other.getValue()) - row.getCount();
      if (lead > 0 ? !other.getKey().equals(key) : lead == 0 && other.getKey().compareTo(key) < 0) {
        rank++;
      }
    }
    return rank;
  }

  private synchronized Map<String, Bounds> counts(AnswerLabel label) {
    boolean isSpan = label.hasStartTime();
    long start = isSpan ? millis(label.getStartTime()) : Long.MIN_VALUE;
    long end = isSpan ? millis(label.getEndTime()) : Long.MAX_VALUE;
    Map<String, Bounds> counts = new HashMap<>();
    for (Map<String, Bounds> part :
        isSpan ? byMinute.subMap(start, end).values() : List.of(allTime)) {
      part.forEach((key, bounds) -> counts.merge(key, bounds, Bounds::plus));
    }
    recent.stream()
        .takeWhile(acknowledgement -> acknowledgement.atMillis() >= millis(label.getAsOfTime()))
        .map(Acknowledgement::sent)
        .filter(sent -> minute(sent) >= start && minute(sent) < end)
        .forEach(sent -> counts.merge(sent.key(), new Bounds(-sent.delta(), 0), Bounds::plus));
    if (lacksRanges(label)) {
      counts.replaceAll((key, bounds) -> new Bounds(0, bounds.atMost()));
    }
    return counts;
  }

  private static boolean lacksRanges(AnswerLabel label) {
    return label.getRangesIncluded() < label.getRangesTotal();
  }

  private static long millis(Timestamp time) {
    return time.getSeconds() * 1_000 + time.getNanos() / 1_000_000;
  }
}
