package org.tallyring.shardserver.engine.range;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.engine.snapshot.NamespaceCodec;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;

class ProbationTest {

  @Test
  void aPassOverManyTenantsDisplacesNoBusyOneAndANewBusyOneStays() {
    EngineState state = new EngineState(0, HistoryFiles.NONE, new NamespaceCodec());
    state.history.upgrade(StorageFormat.LATEST);
    IntConsumer write =
        uid -> state.namespaces.forWriting(uid, "t" + uid).metricTable().forWriting("m");
    IntStream.rangeClosed(1, 5_000).forEach(write);
    for (int round = 0; round < 3; round++) {
      write.accept(2_000);
      IntStream.range(0, 10).map(i -> 1 + state.namespaces.all().size()).forEach(write);
    }

    assertThat(
            state.namespaces.all().stream()
                .filter(held -> held.counts() != null)
                .map(HeldNamespace::uid))
        .contains(100L, 2_000L)
        .doesNotContain(4_990L);
  }
}
