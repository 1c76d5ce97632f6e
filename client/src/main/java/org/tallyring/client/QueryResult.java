package org.tallyring.client;

import java.math.BigDecimal;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;

/**
 * The result of a {@link Query}: a tree of rows with one level per dimension. The levels are, from
 * the root: label values, steps of time, keys. Immutable.
 */
public final class QueryResult {
  private final QueryResponse response;
  private final List<String> included;

  QueryResult(QueryResponse response, List<String> included) {
    this.response = response;
    this.included = included;
  }

  /** The response metadata: time, freshness, completeness and error bound. */
  public Label label() {
    return Label.of(response.getLabel());
  }

  /** The root: the result without grouping. A ranking or series may have only rows here. */
  public Row total() {
    return new Row(response.getTotal(), this);
  }

  /** The rows of the outermost dimension. */
  public List<Row> rows() {
    return total().rows();
  }

  /** The total before count conditions; empty if the metric has none. */
  public OptionalLong totalCount() {
    return response.hasTotalCount()
        ? OptionalLong.of(response.getTotalCount())
        : OptionalLong.empty();
  }

  /** The part of the total that the returned label values do not have. */
  public long others() {
    return response.getOthers();
  }

  /** The count that was recorded without label values, because a label had too many. */
  public long unknown() {
    return response.getUnknown();
  }

  /**
   * The scale of each metric of {@link Query#include}, in that order. {@link Label#scale} is that
   * of the query's own metric.
   */
  public Map<String, Integer> includedScales() {
    List<Integer> scales = response.getLabel().getIncludedScalesList();
    Map<String, Integer> byMetric = new LinkedHashMap<>();
    for (int i = 0; i < included.size(); i++) {
      byMetric.put(included.get(i), scales.isEmpty() ? 0 : scales.get(i));
    }
    return Collections.unmodifiableMap(byMetric);
  }

  /** The metadata of the compared time; empty if there is none or it has expired. */
  public Optional<Label> comparedLabel() {
    return response.hasCompared()
        ? Optional.of(Label.of(response.getCompared().getLabel()))
        : Optional.empty();
  }

  /** The options that had no effect, and limits of the result. */
  public List<String> notes() {
    return response.getNotesList();
  }

  /** The metrics that lack the label of a filter, which therefore does not apply to them. */
  public List<String> unfilteredMetrics() {
    return response.getUnfilteredMetricsList();
  }

  /** The token for {@link Query#page}; an empty string after the last page. */
  public String nextPageToken() {
    return response.getNextPageToken();
  }

  /**
   * The result as a message of the API, which also has the dimensions and the baseline of a trend.
   */
  public QueryResponse toProto() {
    return response;
  }

  @Override
  public String toString() {
    return response.toString();
  }

  /** A key or a group. Immutable. */
  public static final class Row {
    private final QueryRow row;
    private final QueryResult result;

    private Row(QueryRow row, QueryResult result) {
      this.row = row;
      this.result = result;
    }

    /** The key; an empty string for a group. */
    public String key() {
      return row.getKey().toStringUtf8();
    }

    /** The label value, hour of the day, weekday or funnel step; otherwise an empty string. */
    public String value() {
      return row.getValue();
    }

    /** The value of each label of the grouping, in its order. */
    public List<String> values() {
      return row.getValuesCount() > 0
          ? List.copyOf(row.getValuesList())
          : row.getValue().isEmpty() ? List.of() : List.of(row.getValue());
    }

    /** The start of a step or cohort. */
    public Optional<Instant> start() {
      return row.hasStartTime() ? Optional.of(Label.instant(row.getStartTime())) : Optional.empty();
    }

    /** The rank, from 1; 0 if the row is not ranked. */
    public long rank() {
      return row.getRank();
    }

    /**
     * The count in minor units, or the number of keys in cohorts and funnels; 0 for a root without
     * a total.
     */
    public long count() {
      return row.getCount();
    }

    /**
     * Whether the row has a count. A {@code max}, {@code min} or {@code last} metric may have none.
     */
    public boolean hasCount() {
      return row.hasCount();
    }

    /** The count as in REST: with a scale of 2, 3998 minor units are 39.98. */
    public BigDecimal decimalCount() {
      return BigDecimal.valueOf(row.getCount(), result.response.getLabel().getScale());
    }

    /** As {@link #included}, each with the scale of its metric. */
    public Map<String, BigDecimal> decimalIncluded() {
      Map<String, Integer> scales = result.includedScales();
      Map<String, BigDecimal> counts = new LinkedHashMap<>();
      included()
          .forEach((metric, count) ->
              counts.put(metric, BigDecimal.valueOf(count, scales.getOrDefault(metric, 0))));
      return Collections.unmodifiableMap(counts);
    }

    /** The counts of {@link Query#include} by metric, in that order, without absent values. */
    public Map<String, Long> included() {
      Map<String, Long> counts = new LinkedHashMap<>();
      for (int i = 0; i < row.getIncludedCount(); i++) {
        if (!row.getAbsentIncludedList().contains(i)) {
          counts.put(result.included.get(i), row.getIncluded(i));
        }
      }
      return Collections.unmodifiableMap(counts);
    }

    /** The score, ratio or growth; empty without one, and if the denominator is 0. */
    public Optional<BigDecimal> score() {
      return row.hasScoreMicros()
          ? Optional.of(CriterionText.decimal(row.getScoreMicros()))
          : Optional.empty();
    }

    /** The number of keys of a group, with {@link Query#countKeys}, a page or the rank of a key. */
    public OptionalLong keys() {
      return row.hasKeys() ? OptionalLong.of(row.getKeys()) : OptionalLong.empty();
    }

    /**
     * With {@link Query#equalTies}, whether the limit on {@link #rows} omits keys or label values
     * that share the last rank. Always false in a page, and from a server that does not report it.
     */
    public boolean tiesOmitted() {
      return row.getTiesOmitted();
    }

    /**
     * For a funnel step, the part of {@link #count} that reached it only if steps within one bucket
     * were in order. Empty for other rows, and from a server that does not report it.
     */
    public OptionalLong uncertain() {
      return row.hasUncertain() ? OptionalLong.of(row.getUncertain()) : OptionalLong.empty();
    }

    /** For a sampled metric, the standard error of {@link #count}, in minor units. */
    public OptionalDouble samplingError() {
      return row.hasSamplingError()
          ? OptionalDouble.of(row.getSamplingError())
          : OptionalDouble.empty();
    }

    /** The count over the baseline of a trend. */
    public OptionalLong baselineCount() {
      return row.hasBaselineCount()
          ? OptionalLong.of(row.getBaselineCount())
          : OptionalLong.empty();
    }

    /** The usual count of a trend or a step; empty if there is too little history. */
    public OptionalLong expected() {
      return row.hasExpected() ? OptionalLong.of(row.getExpected()) : OptionalLong.empty();
    }

    /** With {@link Query#expected}, the lowest count that is not unusual. */
    public OptionalLong low() {
      return row.hasLow() ? OptionalLong.of(row.getLow()) : OptionalLong.empty();
    }

    /** With {@link Query#expected}, the highest count that is not unusual. */
    public OptionalLong high() {
      return row.hasHigh() ? OptionalLong.of(row.getHigh()) : OptionalLong.empty();
    }

    /** The same row in the compared time; empty if there is none or it has expired. */
    public Optional<Row> compared() {
      return row.hasCompared() ? Optional.of(new Row(row.getCompared(), result)) : Optional.empty();
    }

    /**
     * The values of those attributes of {@link Query#show} that the key has. A string is a list of
     * one.
     */
    public Map<String, List<String>> attributes() {
      Map<String, List<String>> values = new TreeMap<>();
      row.getAttributesMap()
          .forEach((name, value) -> values.put(name, List.copyOf(value.getValuesList())));
      return Collections.unmodifiableMap(values);
    }

    /** The ranks of {@link Query#within}. Each value precedes its ancestors. */
    public List<Badge> within() {
      return row.getWithinList().stream()
          .map(rank -> new Badge(rank.getValue(), rank.getRank(), rank.getTotal()))
          .toList();
    }

    /** The rows of the next dimension. */
    public List<Row> rows() {
      return row.getRowsList().stream().map(child -> new Row(child, result)).toList();
    }

    @Override
    public String toString() {
      return row.toString();
    }
  }
}
