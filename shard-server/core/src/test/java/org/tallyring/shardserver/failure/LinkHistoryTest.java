package org.tallyring.shardserver.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class LinkHistoryTest {

  private static final long RETENTION = LinkHistory.RETENTION.toNanos();

  @Test
  void peersExpireTogetherAfterTheLastBrokenLink() {
    LinkHistory history = new LinkHistory();
    assertThat(history.update(List.of("c"), 0)).containsExactly("c");
    assertThat(history.update(List.of("b"), 1)).containsExactly("b", "c");
    assertThat(history.update(List.of("b"), 2 * RETENTION)).containsExactly("b", "c");
    assertThat(history.update(List.of(), 3 * RETENTION - 1)).containsExactly("b", "c");
    assertThat(history.update(List.of(), 3 * RETENTION)).isEmpty();
  }
}
