package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.NOON;
import static org.tallyring.shardserver.engine.Batches.session;

import com.google.common.io.Resources;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.Distinct;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.engine.range.RangeNamespaces;
import org.tallyring.shardserver.engine.snapshot.StateDifferences;
import org.tallyring.shardserver.history.HistoryFiles;

/**
 * Reads checkpoints in layouts that nothing writes any more: sessions without packed results, whole
 * sketches of a few users, and the threshold state after all namespaces. The resources hold the
 * state of {@link #replayed}, so neither may change.
 */
final class OldSnapshotLayoutsTest {

  private static final int CHUNK_BYTES = 1 << 20;
  private static final int TENANTS = RangeNamespaces.FEW + 4;

  private static RangeEngine replayed(int format) {
    RangeEngine engine = new RangeEngine(0, HistoryFiles.NONE, format);
    for (int uid = 1; uid <= TENANTS; uid++) {
      NamespaceDefinition.Builder definition =
          NamespaceDefinition.newBuilder().setUid(uid).setName("t" + uid).setRevision(1);
      definition.addMetricsBuilder().setName("sales").addLabels("country");
      definition.addMetricsBuilder().setName("users").setDistinct(Distinct.getDefaultInstance());
      if (uid % 3 == 0) {
        definition
            .addRulesBuilder()
            .setName("sold")
            .setMetric("sales")
            .setWindow(Window.WINDOW_DAY)
            .setLimit(2);
      }
      engine.apply(Batches.definition(definition));
      engine.apply(sale(uid, uid));
    }
    return engine;
  }

  /** Tenants with an even uid send requests, and the others have producer sessions. */
  private static JournalEntry sale(int uid, int sessionNumber) {
    Batches batch =
        Batches.batch()
            .namespace(uid, "t" + uid)
            .acceptedAt(NOON + uid)
            .session(session(sessionNumber), 1)
            .returningCounts()
            .row("sales", "lamp", uid, NOON)
            .labels("country", "DE")
            .row("users", "lamp", "ann", 1, NOON);
    return Batches.entry(
        Batches.changed(
            batch.accepted(), each -> Batches.ofRequest(each, uid % 2 == 0 ? 2L * uid + 1 : 0)));
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 4, 5})
  void hasTheStateOfItsReplay(int format) throws IOException {
    List<byte[]> stored =
        List.of(Resources.toByteArray(Resources.getResource("old-layouts/format-" + format)));
    RangeEngine replayed = replayed(format);

    assertThat(replayed.snapshots().differencesOf(stored, CHUNK_BYTES, 10))
        .isEqualTo(StateDifferences.NONE);

    // An idle range stays in its format, and can take a checkpoint in it.
    RangeEngine opened = RangeEngine.restore(0, stored);
    RangeEngine reopened = RangeEngine.restore(0, opened.history().view(CHUNK_BYTES).cut().write());
    for (RangeEngine engine : List.of(replayed, reopened)) {
      for (int uid = 1; uid <= TENANTS; uid++) {
        engine.apply(FlushingEngine.withHistory(sale(uid, TENANTS + uid)));
      }
    }
    assertThat(reopened.snapshots().write(CHUNK_BYTES))
        .containsExactlyElementsOf(replayed.snapshots().write(CHUNK_BYTES));
  }
}
