package org.tallyring.rpc.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;

final class DecodedSizeTest {

  private static final byte[] REQUEST =
      RecordRequest.newBuilder()
          .addAllIncrements(
              Collections.nCopies(1_000, Increment.newBuilder().setMetric("clicks").build()))
          .build()
          .toByteArray();

  private static long estimate(byte[] message, long limit) throws IOException {
    return DecodedSize.of(RecordRequest.getDescriptor(), message, limit);
  }

  @Test
  void theEstimateExceedsExactlyTheLimitsBelowIt() throws IOException {
    long whole = estimate(REQUEST, Long.MAX_VALUE);

    assertThat(estimate(REQUEST, whole)).isEqualTo(whole);
    for (long limit = whole - 1; limit >= 0; limit -= 97) {
      assertThat(estimate(REQUEST, limit)).isGreaterThan(limit);
    }
  }

  @Test
  void readsNoFurtherThanTheLimit() throws IOException {
    byte[] truncated = Arrays.copyOf(REQUEST, REQUEST.length - 1);

    assertThatIOException().isThrownBy(() -> estimate(truncated, Long.MAX_VALUE));
    assertThat(estimate(truncated, 10_000)).isBetween(10_001L, 11_000L);
  }
}
