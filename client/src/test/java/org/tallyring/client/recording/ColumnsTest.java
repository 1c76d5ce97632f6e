package org.tallyring.client.recording;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.tallyring.client.Increment;
import org.tallyring.proto.recording.BatchExpander;
import org.tallyring.proto.v1.LabelSet;
import org.tallyring.proto.v1.RecordBatch;

final class ColumnsTest {

  private static final String[] METRICS = {"clicks", "views", "purchases"};

  @Test
  void omitsColumnsWithOnlyDefaultValues() {
    Columns columns = new Columns(false);
    append(columns, Increment.of("clicks", "a"));
    append(columns, Increment.of("clicks", "bcd"));

    RecordBatch message = message(columns, "shop", 3, 9);

    assertThat(message)
        .isEqualTo(
            RecordBatch.newBuilder()
                .setNamespace("shop")
                .setRangeId(3)
                .setSequence(9)
                .addMetrics("clicks")
                .setKeys(ByteString.copyFromUtf8("abcd"))
                .addKeyLengths(1)
                .addKeyLengths(3)
                .build());
  }

  @Test
  void encodesAMissingEventIdAsLengthZero() {
    Columns columns = new Columns(false);
    append(columns, Increment.of("clicks", "a"));
    append(columns, Increment.builder("clicks", "a").eventId(new byte[] {1, 0}).build());
    append(columns, Increment.of("clicks", "a"));

    RecordBatch message = message(columns, "shop", 0, 1);

    assertThat(message.getEventIds()).isEqualTo(ByteString.copyFrom(new byte[] {1, 0}));
    assertThat(message.getEventIdLengthsList()).containsExactly(0, 2, 0);
    assertThat(message.getKeyLengthsCount()).isEqualTo(3);
  }

  @Test
  void encodesTimesAsOffsetsFromTheFirstRow() {
    Columns columns = new Columns(true);
    append(columns, Increment.builder("clicks", "a").eventTimeMillis(1000).build());
    append(columns, Increment.builder("clicks", "a").eventTimeMillis(990).build());

    RecordBatch message = message(columns, "shop", 0, 1);

    assertThat(message.getBaseTimeMillis()).isEqualTo(1000);
    assertThat(message.getTimeOffsetsMillisList()).containsExactly(0L, -10L);
  }

  @Property
  void rowsRoundTripUnchanged(
      @ForAll long seed,
      @ForAll @IntRange(min = 1, max = 300) int rows,
      @ForAll boolean timed,
      @ForAll boolean withEventIds) {
    Random random = new Random(seed);
    List<Increment> increments = new ArrayList<>();
    Columns columns = new Columns(timed);
    BitSet dropped = new BitSet();
    for (int i = 0; i < rows; i++) {
      increments.add(randomIncrement(random, timed, withEventIds));
      append(columns, increments.get(i));
      dropped.set(i, random.nextInt(4) == 0);
    }
    assertThat(increments(columns)).isEqualTo(increments);
    assertThat(message(columns, "shop", 200, 1L << 40)).isEqualTo(expected(increments, timed));

    List<Increment> kept = new ArrayList<>();
    for (int i = 0; i < rows; i++) {
      if (!dropped.get(i)) {
        kept.add(increments.get(i));
      }
    }
    Columns rest = columns.without(dropped);
    assertThat(increments(rest)).isEqualTo(kept);
    assertThat(rest.rows()).isEqualTo(kept.size());
  }

  @Test
  void mergesIdenticalIncrementsIntoOneRow() {
    Columns columns = new Columns(false);
    append(columns, Increment.of("clicks", "a"));
    append(columns, Increment.builder("clicks", "b").delta(-2).build());
    byte[] b = {'b'};
    assertThat(columns.covers(1, Row.of("clicks", b).withDelta(-2))).isTrue();
    assertThat(columns.covers(1, Row.of("clicks", b).withDelta(2))).isFalse();
    assertThat(columns.covers(1, Row.of("views", b).withDelta(-2))).isFalse();
    assertThat(columns.covers(0, Row.of("clicks", b).withDelta(1))).isFalse();
    assertThat(columns.covers(1, new Row("clicks", b, Row.NO_USER, -2, null, 0, null, Labels.NONE)))
        .isFalse();

    assertThat(columns.repeat(1)).isEqualTo(2);
    assertThat(columns.repeat(1)).isEqualTo(3);
    append(columns, Increment.of("clicks", "c"));

    assertThat(columns.rows()).isEqualTo(3);
    assertThat(columns.increments()).isEqualTo(5);
    RecordBatch message = message(columns, "shop", 0, 1);
    assertThat(message.getRepeatsList()).containsExactly(1, 3, 1);
    assertThat(message.getDeltasList()).containsExactly(1L, -2L, 1L);

    BitSet first = new BitSet();
    first.set(0);
    Columns rest = columns.without(first);
    assertThat(rest.increments()).isEqualTo(4);
    assertThat(message(rest, "shop", 0, 1).getRepeatsList()).containsExactly(3, 1);
  }

  @Test
  void storesLabelsPerRow() {
    Columns columns = new Columns(false);
    append(columns, Increment.of("clicks", "a"));
    Increment german = Increment.builder("clicks", "b").label("country", "DE").build();
    append(columns, german);
    append(columns, Increment.builder("clicks", "c").label("country", "FR").build());
    append(columns, Increment.builder("clicks", "d").label("country", "DE").build());

    RecordBatch message = BatchExpander.of(message(columns));
    assertThat(message.getLabelSetsList())
        .extracting(LabelSet::getLabelsMap)
        .containsExactly(Map.of("country", "DE"), Map.of("country", "FR"));
    assertThat(message.getLabelSetIndexesList()).containsExactly(0, 1, 2, 1);
    assertThat(increments(columns).get(1)).isEqualTo(german);
    Labels labels = Labels.NONE.with("country", "DE");
    assertThat(columns.hasLabels(3, labels)).isTrue();
    assertThat(columns.hasLabels(2, labels)).isFalse();
    assertThat(columns.hasLabels(0, Labels.NONE)).isTrue();

    BitSet first = new BitSet();
    first.set(0, 3);
    Columns rest = columns.without(first);
    assertThat(BatchExpander.of(message(rest)).getLabelSets(0).getLabelsMap())
        .containsEntry("country", "DE");
  }

  @Test
  void compactEncodingWritesEachKeyAndLabelValueOnce() {
    Columns columns = new Columns(false);
    append(columns, Increment.builder("clicks", "long-key").label("country", "DE").build());
    append(columns, Increment.of("clicks", "b"));
    columns.appendWithSharedKey(0, "clicks", 1, Row.UNTIMED, null);
    columns.setLabels(Labels.NONE.with("device", "phone").with("country", "DE"));
    columns.appendWithSharedKey(1, "clicks", 1, Row.UNTIMED, null);
    columns.setLabels(Labels.NONE.with("country", "FR"));

    RecordBatch compact = message(columns);
    assertThat(compact.getKeys().toStringUtf8()).isEqualTo("long-keyb");
    assertThat(compact.getKeyLengthsList()).containsExactly(8, 1, 0, 0);
    assertThat(compact.getKeyRowsList()).containsExactly(0, 1);
    assertThat(compact.getLabelNamesList()).containsExactly("country", "device");
    assertThat(compact.getLabelValuesList()).containsExactly("DE", "phone", "FR");
    assertThat(compact.getLabelSetValuesList()).containsExactly(1, 0, 1, 2, 3, 0);
    assertThat(compact.getLabelSetIndexesList()).containsExactly(1, 0, 2, 3);
    assertThat(compact.getLabelSetsList()).isEmpty();

    RecordBatch plain = BatchExpander.of(compact);
    assertThat(plain.getKeys().toStringUtf8()).isEqualTo("long-keyblong-keyb");
    assertThat(plain.getKeyLengthsList()).containsExactly(8, 1, 8, 1);
    assertThat(plain.getKeyRowsList()).isEmpty();
    assertThat(plain.getLabelSetsList())
        .extracting(LabelSet::getLabelsMap)
        .containsExactly(
            Map.of("country", "DE"),
            Map.of("country", "DE", "device", "phone"),
            Map.of("country", "FR"));
    assertThat(plain.getLabelNamesList()).isEmpty();
    assertThat(increments(columns).get(2))
        .isEqualTo(
            Increment.builder("clicks", "long-key")
                .label("country", "DE")
                .label("device", "phone")
                .build());
    assertThat(columns.rowBytes()).isEqualTo(18);

    BitSet first = new BitSet();
    first.set(0);
    assertThat(message(columns.without(first)).getKeys().toStringUtf8()).isEqualTo("blong-keyb");
  }

  @Test
  void fallsBackToPlainEncodingWithTooManyLabelNames() {
    Columns columns = new Columns(false);
    append(columns, Increment.of("clicks", "a"));
    for (String name : List.of("a", "b", "c", "d", "e")) {
      columns.appendWithSharedKey(0, "clicks", 1, Row.UNTIMED, null);
      columns.setLabels(Labels.NONE.with(name, "x"));
    }
    assertThat(message(columns).getLabelSetsList()).hasSize(5);
    assertThat(message(columns).getKeyRowsList()).containsExactly(0, 0, 0, 0, 0);
  }

  private static RecordBatch message(Columns columns) {
    return message(columns, "shop", 0, 1);
  }

  /** Encodes the columns and parses them with the generated protobuf parser. */
  private static RecordBatch message(
      Columns columns, String namespace, int rangeId, long sequence) {
    try {
      return RecordBatch.parseFrom(
          columns.encode(namespace, rangeId, sequence, false, 0, new CountedPositions()));
    } catch (InvalidProtocolBufferException damaged) {
      throw new AssertionError(damaged);
    }
  }

  /** The expected message, built with the generated protobuf builder. */
  private static RecordBatch expected(List<Increment> rows, boolean timed) {
    RecordBatch.Builder batch =
        RecordBatch.newBuilder().setNamespace("shop").setRangeId(200).setSequence(1L << 40);
    List<String> metrics = rows.stream().map(Increment::metric).distinct().toList();
    batch.addAllMetrics(metrics);
    StringBuilder keys = new StringBuilder();
    StringBuilder users = new StringBuilder();
    List<ByteString> eventIds = new ArrayList<>();
    long base = timed ? rows.get(0).eventTimeMillis().orElseThrow() : 0;
    for (Increment row : rows) {
      keys.append(row.key());
      users.append(row.user());
      batch.addKeyLengths(row.key().length()).addUserLengths(row.user().length());
      batch.addMetricIndexes(metrics.indexOf(row.metric())).addDeltas(row.delta());
      byte[] id = row.eventId() == null ? new byte[0] : row.eventId();
      eventIds.add(ByteString.copyFrom(id));
      batch.addEventIdLengths(id.length);
      if (timed) {
        batch.addTimeOffsetsMillis(row.eventTimeMillis().orElseThrow() - base);
      }
    }
    batch.setKeys(ByteString.copyFromUtf8(keys.toString()));
    if (timed) {
      batch.setBaseTimeMillis(base);
    }
    if (metrics.size() == 1) {
      batch.clearMetricIndexes();
    }
    if (rows.stream().allMatch(row -> row.delta() == 1)) {
      batch.clearDeltas();
    }
    if (users.isEmpty()) {
      batch.clearUserLengths();
    } else {
      batch.setUsers(ByteString.copyFromUtf8(users.toString()));
    }
    if (eventIds.stream().allMatch(ByteString::isEmpty)) {
      batch.clearEventIdLengths();
    } else {
      batch.setEventIds(ByteString.copyFrom(eventIds));
    }
    return batch.build();
  }

  private static Increment randomIncrement(Random random, boolean timed, boolean withEventIds) {
    Increment.Builder increment =
        Increment.builder(
            METRICS[random.nextInt(random.nextBoolean() ? 1 : METRICS.length)],
            "k".repeat(1 + random.nextInt(40)) + random.nextInt(100));
    if (random.nextInt(3) == 0) {
      increment.delta(random.nextLong());
    }
    if (timed) {
      increment.eventTimeMillis(random.nextInt());
    }
    if (random.nextInt(3) == 0) {
      increment.user("user-" + random.nextInt(1000));
    }
    if (withEventIds && random.nextInt(3) > 0) {
      byte[] id = new byte[1 + random.nextInt(16)];
      random.nextBytes(id);
      increment.eventId(id);
    }
    return increment.build();
  }

  private static void append(Columns columns, Increment increment) {
    byte[] key = ("xx" + increment.key()).getBytes(StandardCharsets.UTF_8);
    columns.append(
        increment.metric(),
        key,
        2,
        key.length - 2,
        increment.delta(),
        increment.eventTimeMillis().orElse(Row.UNTIMED),
        increment.eventId());
    byte[] user = ("x" + increment.user()).getBytes(StandardCharsets.UTF_8);
    columns.setUser(user, 1, user.length - 1);
    Labels labels = Labels.NONE;
    for (Map.Entry<String, String> label : increment.labels().entrySet()) {
      labels = labels.with(label.getKey(), label.getValue());
    }
    columns.setLabels(labels);
  }

  private static List<Increment> increments(Columns columns) {
    return columns.toRows().stream().map(Row::toIncrement).toList();
  }
}
