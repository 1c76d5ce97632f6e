package org.tallyring.aggregator.fake;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.IntToLongFunction;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.CollectedRange;
import org.tallyring.proto.internal.v1.CountQuality;
import org.tallyring.proto.internal.v1.KeptFrom;
import org.tallyring.proto.internal.v1.LateCorrections;
import org.tallyring.proto.internal.v1.RangeRanking;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.window.Intervals;
import org.tallyring.proto.window.Windows;
import org.tallyring.query.scan.MetricCells;
import org.tallyring.query.scan.Qualities;
import org.tallyring.query.scan.RangeCounts;
import org.tallyring.query.scan.RangeKeys;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.WindowKey;
import org.tallyring.topology.window.WindowLevel;

/** A fake range that holds its counts in maps. Not thread-safe; {@link FakeShards} guards it. */
final class FakeRange {

  private static final Comparator<Map.Entry<ByteString, Long>> ORDER =
      Map.Entry.<ByteString, Long>comparingByValue(Comparator.reverseOrder())
          .thenComparing(
              Map.Entry.comparingByKey(
                  (a, b) -> Arrays.compareUnsigned(a.toByteArray(), b.toByteArray())));

  private static final class Counts {
    final Map<ByteString, Long> counts = new HashMap<>();
    long changedAtVersion;
    long revision;
    CountQuality quality = CountQuality.getDefaultInstance();
  }

  final int id;
  String owner;
  long epoch = 1;
  private long version;
  private final Map<WindowKey, Counts> windows = new HashMap<>();
  private KeptBuckets kept = KeptBuckets.EVERYTHING;
  private final Map<String, KeptBuckets> keptByMetric = new HashMap<>();
  private long lateCorrections;
  private final Set<ByteString> keys = new HashSet<>();

  FakeRange(int id, String owner) {
    this.id = id;
    this.owner = owner;
  }

  void count(WindowKey window, ByteString key, long delta) {
    add(window, key, delta);
  }

  private Counts add(WindowKey window, ByteString key, long delta) {
    keys.add(key);
    Counts counts = windows.computeIfAbsent(window, w -> new Counts());
    counts.counts.merge(key, delta, Long::sum);
    counts.changedAtVersion = ++version;
    return counts;
  }

  void correct(WindowKey window, ByteString key, long delta) {
    add(window, key, delta).revision++;
    lateCorrections++;
  }

  /** Sets the error bounds of a window's counts. */
  void quality(WindowKey window, CountQuality quality) {
    windows.computeIfAbsent(window, w -> new Counts()).quality = quality;
  }

  void moveTo(String newOwner) {
    owner = newOwner;
    epoch++;
    version = 0;
    windows.values().forEach(counts -> counts.changedAtVersion = ++version);
  }

  long get(WindowKey window, ByteString key) {
    Counts counts = windows.get(window);
    return counts == null ? 0 : counts.counts.getOrDefault(key, 0L);
  }

  RangeVersion version() {
    return RangeVersion.newBuilder().setRangeId(id).setEpoch(epoch).setVersion(version).build();
  }

  CollectedRange collected(
      RangeVersion known,
      Map<WindowKey, Long> floors,
      long nowMillis,
      String correctedMetric,
      long uid) {
    CollectedRange.Builder collected =
        CollectedRange.newBuilder().setVersion(version()).setPublishedAtMillis(nowMillis);
    long since = known.getEpoch() == epoch ? known.getVersion() : -1;
    windows.forEach((window, counts) -> {
      if (counts.changedAtVersion > since) {
        Long floor = floors.get(window);
        collected.addRankings(
            floor == null ? ranking(window, 1000) : above(floor, ranking(window, 1000)));
      }
    });
    if (lateCorrections > 0) {
      collected.addLateCorrections(
          LateCorrections.newBuilder()
              .setNamespaceUid(uid)
              .setMetric(correctedMetric)
              .setBatches(lateCorrections));
    }
    return collected.build();
  }

  private static RangeRanking above(long floor, RangeRanking top) {
    int rows = (int) top.getCountsList().stream().filter(count -> count >= floor).count();
    int bytes = top.getKeyLengthsList().subList(0, rows).stream().mapToInt(length -> length).sum();
    return top.toBuilder()
        .clearCounts()
        .addAllCounts(top.getCountsList().subList(0, rows))
        .clearKeyLengths()
        .addAllKeyLengths(top.getKeyLengthsList().subList(0, rows))
        .setKeys(top.getKeys().substring(0, bytes))
        .setFloor(floor)
        .build();
  }

  /** Sets the retention cutoffs of all metrics. */
  void keep(KeptBuckets newer) {
    kept = newer;
  }

  /** Sets the retention cutoffs of one metric. */
  void keep(String metric, KeptBuckets newer) {
    keptByMetric.put(metric, newer);
  }

  /** Returns the buckets retained for all of the given metrics. */
  KeptBuckets kept(Collection<String> metrics) {
    return metrics.stream()
        .map(metric -> keptByMetric.getOrDefault(metric, KeptBuckets.EVERYTHING))
        .reduce(kept, KeptBuckets::and);
  }

  /**
   * Returns the cutoffs reported to a scan: those of its finest level and of all coarser levels.
   */
  List<KeptFrom> keptFrom(Collection<String> metrics, List<Interval> requested) {
    WindowLevel finest =
        requested.stream().map(Interval::level).min(Comparator.naturalOrder()).orElseThrow();
    KeptBuckets all = kept(metrics);
    KeptBuckets reported = KeptBuckets.EVERYTHING;
    for (WindowLevel level : WindowLevel.values()) {
      if (level.compareTo(finest) >= 0) {
        reported = reported.butOf(level, all.from(level));
      }
    }
    return Intervals.toProto(id, reported);
  }

  /** Sorts all counts and returns the top {@code k}. */
  private RangeRanking ranking(WindowKey window, int k) {
    Counts counts = windows.getOrDefault(window, new Counts());
    return rows(sorted(counts.counts).stream().filter(row -> row.getValue() != 0).limit(k).toList())
        .setRangeId(id)
        .setNamespaceUid(window.namespaceUid())
        .setMetric(window.metric())
        .setWindow(Windows.window(window.level()))
        .setStartMillis(window.startMillis())
        .setRevision(counts.revision)
        .setQuality(counts.quality)
        .setTotal(total(window))
        .build();
  }

  /** The counts as a scan reads them. None has label values. */
  RangeCounts view(long uid, ScanPlan plan) {
    List<ByteString> visible = plan.getKeysCount() > 0 ? plan.getKeysList() : List.copyOf(keys);
    return new RangeCounts() {
      @Override
      public RangeKeys keys() {
        return RangeKeys.of(visible, slot -> keys.contains(visible.get(slot)));
      }

      @Override
      public MetricCells metric(String name) {
        return new Cells(uid, name, visible);
      }
    };
  }

  private final class Cells implements MetricCells {
    private final long uid;
    private final String metric;
    private final List<ByteString> visible;

    Cells(long uid, String metric, List<ByteString> visible) {
      this.uid = uid;
      this.metric = metric;
      this.visible = visible;
    }

    private Stream<Counts> within(Interval interval) {
      return windows.entrySet().stream()
          .filter(each -> {
            WindowKey window = each.getKey();
            return window.namespaceUid() == uid
                && window.metric().equals(metric)
                && window.level() == interval.level()
                && window.startMillis() >= interval.startMillis()
                && window.startMillis() < interval.endMillis();
          })
          .map(Map.Entry::getValue);
    }

    @Override
    public void visit(Interval interval, Grain grain, Visitor visitor) {
      boolean labelled = grain != Grain.KEYS;
      for (int slot = 0; slot < visible.size() && !labelled; slot++) {
        ByteString key = visible.get(slot);
        visitor.count(
            slot,
            0,
            within(interval).mapToLong(counts -> counts.counts.getOrDefault(key, 0L)).sum());
      }
    }

    @Override
    public CountQuality quality(Interval interval) {
      return within(interval)
          .map(counts -> counts.quality)
          .reduce(CountQuality.getDefaultInstance(), Qualities::worse);
    }

    @Override
    public long revision(Interval interval) {
      return within(interval).mapToLong(counts -> counts.revision).sum();
    }

    @Override
    public Kind kind() {
      return Kind.ADDITIVE;
    }

    @Override
    public List<String> labels() {
      return List.of();
    }

    @Override
    public int combinations() {
      return 0;
    }

    @Override
    public String value(int combination, String label) {
      throw new AssertionError("there are no combinations");
    }

    @Override
    public boolean rejectsUnknownValues(Filter filter) {
      return false;
    }

    @Override
    public boolean rejectsUnlabelled(Filter filter) {
      // No count has labels here, and tests filter them all the same.
      return true;
    }

    @Override
    public IntToLongFunction heavyHitters(Interval interval) {
      throw new AssertionError("all counts are additive");
    }

    @Override
    public OptionalLong total(Interval interval) {
      return OptionalLong.empty();
    }

    @Override
    public List<Interval> extents() {
      // The merge joins them.
      return windows.keySet().stream()
          .filter(window ->
              window.namespaceUid() == uid
                  && window.metric().equals(metric)
                  && window.level() == WindowLevel.HOUR)
          .map(window -> Interval.window(window.level(), window.startMillis()))
          .toList();
    }

    @Override
    public OptionalLong previousStartMillis() {
      return OptionalLong.empty();
    }
  }

  private long total(WindowKey window) {
    Counts counts = windows.getOrDefault(window, new Counts());
    return counts.counts.values().stream().mapToLong(Long::longValue).sum();
  }

  private static List<Map.Entry<ByteString, Long>> sorted(Map<ByteString, Long> values) {
    return values.entrySet().stream()
        .map(row -> Map.entry(row.getKey(), row.getValue()))
        .sorted(ORDER)
        .toList();
  }

  private static RangeRanking.Builder rows(List<Map.Entry<ByteString, Long>> rows) {
    RangeRanking.Builder message = RangeRanking.newBuilder();
    ByteString allKeys = ByteString.EMPTY;
    for (Map.Entry<ByteString, Long> row : rows) {
      allKeys = allKeys.concat(row.getKey());
      message.addKeyLengths(row.getKey().size()).addCounts(row.getValue());
    }
    return message.setKeys(allKeys);
  }
}
