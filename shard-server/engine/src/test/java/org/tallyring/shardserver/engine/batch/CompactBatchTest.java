package org.tallyring.shardserver.engine.batch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.AcceptedBatches;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.HeavyHitters;
import org.tallyring.proto.v1.LabelSet;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.Scans;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.query.PublishedRanking;
import org.tallyring.shardserver.engine.snapshot.SnapshotWriter;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowKey;

/** A batch with shared keys and dictionary-encoded labels is equivalent to its expanded form. */
class CompactBatchTest {

  private static final String FREQUENT = "frequent";

  private static final NamespaceDefinition DEFINITION =
      NamespaceDefinition.newBuilder()
          .setUid(Batches.UID)
          .setName(Batches.NAMESPACE)
          .setRevision(1)
          .addMetrics(
              MetricDefinition.newBuilder()
                  .setName(Batches.METRIC)
                  .addLabels("country")
                  .addLabels("device"))
          .addMetrics(
              MetricDefinition.newBuilder()
                  .setName(FREQUENT)
                  .setHeavyHitters(HeavyHitters.newBuilder().setMaxMapSize(64)))
          .build();

  /** In the compact form, the rows of a key are summed before they are applied. */
  @Property(tries = 30)
  void bothFormsLeadToTheSameState(@ForAll long seed) throws InvalidProtocolBufferException {
    Random random = new Random(seed);
    RangeEngine expanded = engine();
    RangeEngine compact = engine();
    long now = Batches.NOON;
    // Several batches, to catch state left over from the previous one.
    for (int i = 0; i < 6; i++) {
      AcceptedBatch batch = batch(random, now);
      expanded.apply(entry(batch));
      compact.apply(
          entry(batch.toBuilder().setBatch(compact(batch.getBatch()).toByteString()).build()));
      assertThat(compact.duplicateRows(0)).isEqualTo(expanded.duplicateRows(0));
      // Compare the incrementally maintained rankings with a full scan.
      for (PublishedRanking published : compact.reads().publish(now, 5).rankings()) {
        assertThat(rows(published.ranking()))
            .isEqualTo(rows(ranking(expanded, published.window())));
      }
      now += random.nextInt(90_000);
    }
    assertThat(compact.snapshots().write(SnapshotWriter.MIN_CHUNK_BYTES))
        .usingElementComparator(Arrays::compare)
        .containsExactlyElementsOf(expanded.snapshots().write(SnapshotWriter.MIN_CHUNK_BYTES));
  }

  private static RangeEngine engine() {
    RangeEngine engine = new RangeEngine(0);
    engine.apply(Batches.definition(DEFINITION.toBuilder()));
    return engine;
  }

  private static JournalEntry entry(AcceptedBatch batch) {
    return JournalEntry.newBuilder()
        .setBatches(AcceptedBatches.newBuilder().addBatches(batch))
        .build();
  }

  private static Ranking ranking(RangeEngine engine, WindowKey window) {
    return Scans.of(engine)
        .best(
            window.namespaceUid(),
            window.metric(),
            Interval.window(window.level(), window.startMillis()),
            5);
  }

  private static List<String> rows(Ranking ranking) {
    List<String> rows = new ArrayList<>();
    for (int rank = 0; rank < ranking.size(); rank++) {
      String key = new String(ranking.key(rank), StandardCharsets.UTF_8);
      rows.add(key + " " + ranking.count(rank));
    }
    return rows;
  }

  /**
   * A random batch that may span blocks, with many shared keys. It may have late rows, decrements,
   * duplicate event ids, and more label values than the limit.
   */
  private static AcceptedBatch batch(Random random, long now) {
    Batches batch = Batches.batch().acceptedAt(now);
    int keys = random.nextBoolean() ? 40 : 400;
    int countries = random.nextInt(8) == 0 ? 1_100 : 9;
    boolean hasLate = random.nextInt(4) == 0;
    boolean hasIds = random.nextInt(4) == 0;
    boolean hasOthers = random.nextInt(4) == 0;
    for (int row = random.nextInt(1_200); row >= 0; row--) {
      String key = "key-" + random.nextInt(keys);
      long time = now - (hasLate && random.nextInt(9) == 0 ? random.nextInt(200_000_000) : 0);
      if (hasOthers && random.nextInt(9) == 0) {
        batch.row(FREQUENT, key, 1, time);
        continue;
      }
      long delta = random.nextInt(6) - 2L;
      batch.row(Batches.METRIC, key, delta == 0 ? 4 : delta, time);
      if (hasIds && random.nextBoolean()) {
        batch.eventId("e" + random.nextInt(400));
      }
      if (random.nextInt(4) > 0) {
        String device = "d".repeat(random.nextInt(5) == 0 ? 1024 : random.nextInt(4));
        batch.labels("country", "c" + random.nextInt(countries), "device", device);
      } else if (random.nextBoolean()) {
        batch.labels("device", "phone");
      }
    }
    return batch.accepted();
  }

  private static RecordBatch compact(ByteString bytes) throws InvalidProtocolBufferException {
    RecordBatch batch = RecordBatch.parseFrom(bytes);
    RecordBatch.Builder compact = batch.toBuilder().clearKeyLengths().clearLabelSets();
    Map<ByteString, Integer> owners = new HashMap<>();
    ByteString ownKeys = ByteString.EMPTY;
    int start = 0;
    for (int length : batch.getKeyLengthsList()) {
      ByteString key = batch.getKeys().substring(start, start + length);
      start += length;
      Integer owner = owners.putIfAbsent(key, compact.getKeyLengthsCount());
      compact.addKeyLengths(owner == null ? length : 0);
      if (owner == null) {
        ownKeys = ownKeys.concat(key);
      } else {
        compact.addKeyRows(owner);
      }
    }
    List<String> names = List.of("device", "country");
    Map<String, Integer> values = new LinkedHashMap<>();
    for (LabelSet set : batch.getLabelSetsList()) {
      for (String name : names) {
        String value = set.getLabelsOrDefault(name, "");
        compact.addLabelSetValues(
            value.isEmpty() ? 0 : values.computeIfAbsent(value, _ -> values.size() + 1));
      }
    }
    return compact
        .setKeys(ownKeys)
        .addAllLabelNames(names)
        .addAllLabelValues(values.keySet())
        .build();
  }

  @Test
  void rejectsInvalidKeyAndLabelReferences() throws InvalidProtocolBufferException {
    RecordBatch batch =
        compact(
            Batches.batch()
                .row("a", 1)
                .labels("country", "DE")
                .row("a", 1)
                .labels("device", "phone")
                .accepted()
                .getBatch());

    assertThat(violation(batch.toBuilder())).isNull();
    assertThat(violation(batch.toBuilder().addKeyRows(0))).contains("key_rows: 2 elements");
    assertThat(violation(batch.toBuilder().clearKeyRows())).contains("key: 0 bytes");
    assertThat(violation(batch.toBuilder().setKeyRows(0, 1))).contains("key: 0 bytes");
    assertThat(violation(batch.toBuilder().setKeyRows(0, -1))).contains("key: 0 bytes");
    assertThat(violation(batch.toBuilder().setLabelSetValues(0, 3))).contains("label_set_values");
    assertThat(violation(batch.toBuilder().addLabelSetValues(1))).contains("label_set_values");
    assertThat(violation(batch.toBuilder().clearLabelNames())).contains("label_set_values");
    assertThat(violation(batch.toBuilder().setLabelValues(0, "x".repeat(1025))))
        .contains("label_set_values");
    assertThat(violation(batch.toBuilder().setLabelNames(0, "colour"))).contains("labels.colour");
    assertThat(violation(batch.toBuilder().clearLabelSetValues()))
        .contains("label_set_indexes[0]: 1 (expected: 0..0)");
  }

  private static @Nullable String violation(RecordBatch.Builder batch) {
    BatchViolation violation =
        new BatchValidator(new RangeTable(1))
            .validate(batch.build().toByteString(), new BatchColumns(), DEFINITION, Batches.NOON);
    return violation == null ? null : violation.toString();
  }
}
