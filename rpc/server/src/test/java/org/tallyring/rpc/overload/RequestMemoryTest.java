package org.tallyring.rpc.overload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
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
    receive("shop", bytes);
  }

  private void receive(String tenant, int bytes) {
    RequestMemory request = new RequestMemory();
    request.assignTo(tenant);
    requests.add(request);
    request.add(1);
    request.add(bytes - 1);
  }

  /** Returns how many requests of 1 MiB fit. */
  private int fill(String tenant) {
    int fitting = 0;
    while (catchThrowable(() -> receive(tenant, 1 << 20)) == null) {
      fitting++;
    }
    return fitting;
  }

  @Test
  void eachTenantLeavesRoomForAnotherWithinATotal() {
    long limit = (Runtime.getRuntime().maxMemory() / 32) >> 20;

    assertThat(fill(RequestMemory.ANONYMOUS)).isEqualTo(limit / 2);
    receive(RequestMemory.ANONYMOUS, RequestMemory.MAX_TINY_BYTES);
    int first = fill("first");
    int second = fill("second");
    int others = IntStream.range(0, 100).map(i -> fill("tenant-" + i)).sum();

    assertThat(first).isEqualTo(limit);
    assertThat(second).isGreaterThanOrEqualTo(first / 3);
    assertThat(first + second + others).isLessThan((int) (1.5 * (limit + 1)));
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
