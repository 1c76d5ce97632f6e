package org.tallyring.shardserver.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.Seed;

final class BlobTest {

  @Test
  void aLargeBlobDoesNotRetainAnArrayThatG1WouldRoundUp() {
    byte[] bytes = new byte[600_001];
    new Random(Seed.get()).nextBytes(bytes);

    Blob blob = new Blob(-1, bytes);

    assertThat(blob.readAll()).isEqualTo(bytes).isNotSameAs(bytes);
    assertThat(blob.read(-1, 65_000, 200_000))
        .isEqualTo(Arrays.copyOfRange(bytes, 65_000, 265_000));
  }
}
