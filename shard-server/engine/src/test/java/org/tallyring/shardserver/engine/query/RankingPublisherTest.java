package org.tallyring.shardserver.engine.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.METRIC;
import static org.tallyring.shardserver.engine.Batches.NOON;
import static org.tallyring.shardserver.engine.Batches.batch;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.topology.window.RankingKey;
import org.tallyring.topology.window.WindowLevel;

final class RankingPublisherTest {

  private static final int NAMESPACES = 1_000;
  private static final long MAX_BYTES = 1_000;

  private final RangeEngine engine = new RangeEngine(0);

  @BeforeEach
  void fill() {
    for (int uid = 1; uid <= NAMESPACES; uid++) {
      engine.apply(batch().namespace(uid, "tenant-" + uid).row("a", 2).row("b", 1).entry());
    }
  }

  @Test
  void dividesMemoryOnlyAmongTheSelectedRankings() {
    assertThat(publish(RankingFloors.NO_FLOORS).rankings())
        .allMatch(each -> each.ranking().size() == 0);

    RankingKey selected = new RankingKey(NAMESPACES, METRIC, WindowLevel.ALL);

    assertThat(publish(new RankingFloors(Map.of(), Set.of(selected))).rankings())
        .extracting(each -> each.ranking().size())
        .containsExactly(2);
  }

  private PublishedRankings publish(RankingFloors floors) {
    return engine.reads().publish(NOON, 10, floors, MAX_BYTES);
  }
}
