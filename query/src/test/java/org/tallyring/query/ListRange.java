package org.tallyring.query;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.CountQuality;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.v1.Filter;
import org.tallyring.query.scan.MetricCells;
import org.tallyring.query.scan.RangeCounts;
import org.tallyring.query.scan.RangeKeys;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** One range whose counts are a list of increments. No bucket ever expires. */
final class ListRange implements RangeCounts {

  static final List<String> COUNTRIES = List.of("DE", "FR", "US");

  record Increment(String key, String metric, long timeMillis, String country, long delta) {}

  private final List<Increment> increments;
  private final List<ByteString> keys;

  ListRange(List<Increment> increments, ScanPlan plan) {
    this.increments = increments;
    keys =
        plan.getKeysCount() > 0
            ? plan.getKeysList()
            : increments.stream()
                .map(Increment::key)
                .distinct()
                .map(ByteString::copyFromUtf8)
                .toList();
  }

  boolean holds(ByteString key) {
    return increments.stream().anyMatch(each -> each.key().equals(key.toStringUtf8()));
  }

  @Override
  public RangeKeys keys() {
    return RangeKeys.of(keys, slot -> holds(keys.get(slot)));
  }

  @Override
  public @Nullable MetricCells metric(String name) {
    List<Increment> counted =
        increments.stream().filter(each -> each.metric().equals(name)).toList();
    return counted.isEmpty() ? null : new Cells(counted);
  }

  private final class Cells implements MetricCells {
    private final List<Increment> counted;

    Cells(List<Increment> counted) {
      this.counted = counted;
    }

    @Override
    public void visit(Interval interval, Grain grain, Visitor visitor) {
      for (Increment each : counted) {
        int slot = keys.indexOf(ByteString.copyFromUtf8(each.key()));
        boolean inTime =
            interval.level() == WindowLevel.ALL
                || (interval.startMillis() <= each.timeMillis()
                    && each.timeMillis() < interval.endMillis());
        if (slot >= 0 && inTime) {
          visitor.count(
              slot, grain == Grain.KEYS ? 0 : COUNTRIES.indexOf(each.country()), each.delta());
        }
      }
    }

    @Override
    public Kind kind() {
      return Kind.ADDITIVE;
    }

    @Override
    public List<String> labels() {
      return List.of("country");
    }

    @Override
    public int combinations() {
      return COUNTRIES.size();
    }

    @Override
    public String value(int combination, String label) {
      return COUNTRIES.get(combination);
    }

    @Override
    public boolean rejectsUnknownValues(Filter filter) {
      return false;
    }

    @Override
    public boolean rejectsUnlabelled(Filter filter) {
      return false;
    }

    @Override
    public IntToLongFunction heavyHitters(Interval interval) {
      throw new UnsupportedOperationException();
    }

    @Override
    public OptionalLong total(Interval interval) {
      return OptionalLong.empty();
    }

    @Override
    public CountQuality quality(Interval interval) {
      return CountQuality.getDefaultInstance();
    }

    @Override
    public long revision(Interval interval) {
      return 0;
    }

    @Override
    public List<Interval> extents() {
      return List.of();
    }

    @Override
    public OptionalLong previousStartMillis() {
      return OptionalLong.empty();
    }
  }
}
