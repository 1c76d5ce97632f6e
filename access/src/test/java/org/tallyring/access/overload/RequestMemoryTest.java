package org.tallyring.access.overload;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class RequestMemoryTest {
  private final List<RequestMemory> requests = new ArrayList<>();

  @AfterEach
  void release() {
    requests.forEach(RequestMemory::release);
  }

  /** Charges a request that arrives in two pieces. */
  private void receive(int bytes) {
    RequestMemory request = new RequestMemory();
    requests.add(request);
    request.add(1);
    request.add(bytes - 1);
  }

  @Test
  void largerRequestsNeverDisplaceSmallerOnes() {
    for (int bytes :
        List.of(1 << 20, RequestMemory.MAX_SMALL_BYTES, RequestMemory.MAX_TINY_BYTES)) {
      long fitting = Runtime.getRuntime().maxMemory() / (bytes == 1 << 20 ? 32 : 16) / bytes;
      for (int i = 0; i < fitting; i++) {
        receive(bytes);
      }
      assertThatThrownBy(() -> receive(bytes)).hasMessageContaining("TALLY_HEAP");

      requests.get(requests.size() - 2).release();
      receive(bytes);
    }
  }
}
