package org.tallyring.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;

final class CheckpointTest {

  @Test
  void roundTripsThroughCommitMetadata() {
    Checkpoint checkpoint = new Checkpoint(2_000, Optional.of(3), 7, Long.MAX_VALUE, "a-b_c");

    assertThat(Checkpoint.of(checkpoint.toCommit(), false)).isEqualTo(checkpoint);
  }

  @Test
  void readsTheNegativeCountsIdOfADefaultNamespace() {
    Checkpoint checkpoint = new Checkpoint(2_000, Optional.empty(), 7, -5, "a-b_c");

    assertThat(Checkpoint.of(checkpoint.toCommit(), false)).isEqualTo(checkpoint);
  }

  @Test
  void commitsAsMuchStateAsABrokerAccepts() {
    Checkpoint start = Checkpoint.startingAt(0, "a-b_c");
    start.state().put("empty", "");
    for (long key = 10_000_000_000_000_000L; start.state().size() < 500; key++) {
      start.state().put(Long.toString(key), Long.toString(key));
    }

    OffsetAndMetadata commit = start.at(5, Optional.empty()).forCounts(1).toCommit();

    assertThat(commit.metadata()).hasSizeLessThan(4_096);
    assertThat(Checkpoint.of(commit, true).state()).hasSize(100).containsEntry("empty", "");
  }

  @Test
  void commitsALowerBoundOfTheReportedOffset() {
    for (long first : new long[] {0, 70}) {
      Checkpoint checkpoint = new Checkpoint(100, Optional.of(3), first, 5, "id");
      Map.of(100, 100, 99, 99, 98, 97, 90, 85, 2, 1, 0, 0)
          .forEach((reported, bound) -> {
            OffsetAndMetadata commit = checkpoint.withReported(reported).toCommit();

            assertThat(Checkpoint.of(commit, true)).isEqualTo(checkpoint.withReported(bound));
          });
    }
  }

  @Test
  void aResetThatRetainsTheMetadataHasNoReportedOffset() {
    assertThat(Checkpoint.of(new OffsetAndMetadata(9, "counts=5 from=07"), true).reported())
        .isZero();
  }

  @Test
  void readsACommitWithoutATopicId() {
    assertThat(Checkpoint.of(new OffsetAndMetadata(9, "counts=5 from=7"), true))
        .isEqualTo(new Checkpoint(9, Optional.empty(), 7, 5, null));
  }

  @Test
  void aForeignCommitUsesTheConfiguredStart() {
    OffsetAndMetadata foreign = new OffsetAndMetadata(7, "counts=99999999999999999999 from=1");

    assertThat(Checkpoint.of(foreign, true).first()).isZero();
    assertThat(Checkpoint.of(foreign, false).first()).isEqualTo(7);
  }
}
