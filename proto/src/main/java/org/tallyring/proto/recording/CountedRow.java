package org.tallyring.proto.recording;

import com.google.common.collect.Maps;
import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.CountedBatch;
import org.tallyring.proto.v1.CountedChange;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.SourceOrigin;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.topology.name.LabelRules;

/**
 * A row of a journaled batch that counted.
 *
 * @param metricVersion how often a metric of this name had been deleted before
 * @param kind {@link #DELTA}, {@link #VALUE} or {@link #UNDO}
 * @param amount in minor units, including the repeats and the sample weight
 * @param timed whether the producer set the event time, which a duplicate must then repeat
 * @param source the log that it was read from with positions; empty for none
 * @param origin its position in that log or, if it was recovered, in the log that first had it. The
 *     default instance for none, and for an undo
 */
public record CountedRow(
    ByteString key,
    String metric,
    int metricVersion,
    int scale,
    String kind,
    long amount,
    int repeats,
    double sampleWeight,
    long eventTimeMillis,
    Map<String, String> labels,
    ByteString user,
    ByteString eventId,
    boolean timed,
    String source,
    SourceOrigin origin) {

  public static final String DELTA = "delta";
  public static final String VALUE = "value";
  public static final String UNDO = "undo";

  private static final int SCALES = 8;

  /** The content of {@code CountedBatch.metric_versions}. */
  public static List<Integer> metricVersions(NamespaceDefinition namespace, List<String> metrics) {
    int[] versions = new int[metrics.size()];
    boolean any = false;
    for (int i = 0; i < versions.length; i++) {
      versions[i] =
          SCALES * namespace.getDeletedMetricsOrDefault(metrics.get(i), 0)
              + Namespaces.scale(namespace, metrics.get(i));
      any |= versions[i] != 0;
    }
    return any ? Ints.asList(versions) : List.of();
  }

  /** Decodes the rows of a change, in order. */
  public static List<CountedRow> of(CountedChange change) {
    CountedBatch counted = change.getBatch();
    RecordBatch batch = BatchExpander.of(counted.getRows());
    BitSet skipped = BitSet.valueOf(counted.getSkippedRows().asReadOnlyByteBuffer());
    List<Map<String, String>> labels = new ArrayList<>(List.of(Map.of()));
    batch
        .getLabelSetsList()
        .forEach(set ->
            labels.add(
                new TreeMap<>(
                    Maps.filterValues(set.getLabelsMap(), value -> !LabelRules.isNone(value)))));
    List<CountedRow> rows = new ArrayList<>(batch.getKeyLengthsCount());
    Slices keys = new Slices(batch.getKeys(), batch.getKeyLengthsList());
    Slices users = new Slices(batch.getUsers(), batch.getUserLengthsList());
    Slices ids = new Slices(batch.getEventIds(), batch.getEventIdLengthsList());
    IntFunction<SourceOrigin> origins = SourceOrigins.ofRows(batch);
    ByteString id = ByteString.EMPTY;
    for (int row = 0; row < batch.getKeyLengthsCount(); row++) {
      ByteString key = keys.next(row);
      ByteString user = users.next(row);
      int repeats = cell(batch.getRepeatsList(), row, 1);
      // A further amount of an event has 0 repeats, and shares the event's id.
      id = repeats == 0 ? id : ids.next(row);
      if (skipped.get(row)) {
        continue;
      }
      int metric = cell(batch.getMetricIndexesList(), row, 0);
      int version = cell(counted.getMetricVersionsList(), metric, 0);
      long delta = cell(batch.getDeltasList(), row, 1L);
      boolean hasQuota = cell(batch.getQuotaIndexesList(), row, 0) != 0;
      SourcePart part =
          cell(
              batch.getSourcePartsList(),
              cell(batch.getSourceIndexesList(), row, 0),
              SourcePart.getDefaultInstance());
      long base =
          batch.hasBaseTimeMillis()
              ? batch.getBaseTimeMillis()
              : change.getAcceptedAtMillis()
                  - (hasQuota ? 0 : Integer.toUnsignedLong(batch.getAgeMillis()));
      rows.add(
          new CountedRow(
              key,
              batch.getMetrics(metric),
              version / SCALES,
              version % SCALES,
              part.getUndo() ? UNDO : delta == 0 && !hasQuota ? VALUE : DELTA,
              delta == 0 ? batch.getValues(row) : delta * Math.max(1, repeats),
              Math.max(1, repeats),
              cell(batch.getSampleWeightsList(), row, 1.0),
              base + cell(batch.getTimeOffsetsMillisList(), row, 0L),
              labels.get(cell(batch.getLabelSetIndexesList(), row, 0)),
              user,
              id,
              batch.hasBaseTimeMillis() && !part.getAssignedTimes(),
              part.getSource(),
              origins.apply(row)));
    }
    return rows;
  }

  static <T> T cell(List<T> column, int row, T absent) {
    return column.isEmpty() ? absent : column.get(row);
  }

  /** Reads a column of concatenated byte strings in row order. */
  private static final class Slices {
    private final ByteString bytes;
    private final List<Integer> lengths;
    private int end;

    Slices(ByteString bytes, List<Integer> lengths) {
      this.bytes = bytes;
      this.lengths = lengths;
    }

    ByteString next(int row) {
      int start = end;
      end += cell(lengths, row, 0);
      return bytes.substring(start, end);
    }
  }
}
