package org.tallyring.shardserver.event;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.rpc.overload.ServerLimits;
import org.tallyring.testkit.Seed;

final class ResumeTokenTest {

  private static final Map<Integer, Long> POSITIONS = Map.of(0, 5L, 1, 7L);

  @ParameterizedTest
  @CsvSource({"1,1", "4096,1", "4096,4000000", "2048,10000000000000"})
  void aTokenLeavesRoomForOtherHeaders(int ranges, long spread) {
    Random random = new Random(Seed.get());
    Map<Integer, Long> positions = new HashMap<>();
    for (int range = 0; range < ranges; range++) {
      positions.put(range, (1L << 50) + random.nextLong(spread));
    }
    String token = ResumeToken.of("main", positions);

    assertThat(token.length()).isLessThan(ServerLimits.DEFAULT.headerBytes() - 1_024);
    assertThat(ResumeToken.positions("main", ranges, token)).isEqualTo(positions);
  }

  @Test
  void aTokenIsValidOnlyForItsRangeCount() {
    String token = ResumeToken.of("main", POSITIONS);
    assertThat(ResumeToken.positions("main", 2, token)).isEqualTo(POSITIONS);
    for (int ranges : List.of(1, 4)) {
      assertThatThrownBy(() -> ResumeToken.positions("main", ranges, token))
          .hasMessageContaining("issued for 2 ranges, but the cluster has " + ranges);
    }
  }
}
