package org.tallyring.client.recording;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.client.recording.Intake.AppendResult.ADDED;
import static org.tallyring.client.recording.Intake.AppendResult.FIRST;
import static org.tallyring.client.recording.Intake.AppendResult.REPEATED;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.tallyring.client.loop.ManualLoop;
import org.tallyring.proto.v1.KeptValue;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;

class IntakeMergingTest {

  @Test
  void mergesEqualIncrementsButNoDecrements() {
    Intake intake = new Intake(() -> 0, batch -> {});

    List<Intake.AppendResult> results =
        LongStream.of(1, 1, -1, -1)
            .mapToObj(delta ->
                intake.append(
                    Row.of("stock", new byte[] {'a'}).withDelta(delta),
                    1,
                    1,
                    null,
                    null,
                    Intake.NOW))
            .toList();

    assertThat(results).containsExactly(FIRST, REPEATED, ADDED, ADDED);
  }

  @Test
  void sendsEveryValueThatCanChangeAResult() throws IOException {
    assertThat(sent("max", Row.UNTIMED, 5, 3, 5, 8, -1, 7)).containsExactly(5L, 8L);
    assertThat(sent("min", Row.UNTIMED, 5, 3, 5, 8, -1, 0)).containsExactly(5L, 3L, -1L);
    assertThat(sent("last", Row.UNTIMED, 5, 3, 5)).containsExactly(5L, 3L, 5L);
    assertThat(sent("max", 1_000, 5, 3)).containsExactly(5L, 3L);
    assertThat(sent("min", Row.UNTIMED, Long.MIN_VALUE, 3)).containsExactly(Long.MIN_VALUE, 3L);
  }

  private static List<Long> sent(String metric, long time, long... values) throws IOException {
    NamespaceDefinition.Builder namespace = NamespaceDefinition.newBuilder();
    namespace.addMetricsBuilder().setName("max").setMax(KeptValue.getDefaultInstance());
    namespace.addMetricsBuilder().setName("min").setMin(KeptValue.getDefaultInstance());
    namespace.addMetricsBuilder().setName("last").setLast(KeptValue.getDefaultInstance());
    MetricCatalog catalog =
        new MetricCatalog(
            () -> CompletableFuture.completedFuture(namespace.build()), new ManualLoop());
    catalog.refresh().join();
    List<Batch> sealed = new ArrayList<>();
    Intake intake = new Intake(() -> 0, sealed::add);
    for (long value : values) {
      Row row =
          new Row(metric, new byte[] {'a'}, Row.NO_USER, value, null, time, null, Labels.NONE)
              .withKind(Row.Kind.VALUE, 0);
      intake.append(Objects.requireNonNull(catalog.resolve(row)), 1, 1, null, null, Intake.NOW);
    }
    intake.seal();

    // As after the rejection of another row.
    Columns columns = sealed.get(0).columns.without(new BitSet());
    RecordBatch batch =
        RecordBatch.parseFrom(columns.encode("n", 0, 1, false, 0, new CountedPositions()));
    assertThat(columns.increments()).isEqualTo(values.length);
    assertThat(batch.getRepeatsList()).isSubsetOf(1);
    return batch.getValuesList();
  }
}
