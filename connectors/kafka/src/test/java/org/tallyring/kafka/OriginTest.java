package org.tallyring.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;

final class OriginTest {

  @Test
  void whatKafkaKeepsIsReadAgain() {
    for (long countsId : new long[] {1, 1_234_567_890_123_456_789L, Long.MAX_VALUE}) {
      Origin origin = new Origin(countsId, 7);

      OffsetAndMetadata committed = origin.beside(2_000);

      assertThat(committed.offset()).isEqualTo(2_000);
      assertThat(Origin.of(committed)).contains(origin);
    }
  }

  @Test
  void whatOthersHaveCommittedSaysNothing() {
    assertThat(Origin.of(null)).isEmpty();
    assertThat(Origin.of(new OffsetAndMetadata(7))).isEmpty();
    assertThat(Origin.of(new OffsetAndMetadata(7, "counts=99999999999999999999 from=1"))).isEmpty();
  }
}
