package org.tallyring.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;
import org.apache.zookeeper.KeeperException;
import org.junit.jupiter.api.Test;

final class StartRetryTest {

  private boolean connected = true;
  private int waits;
  private final StartRetry retry =
      new StartRetry(
          () -> () -> connected,
          () -> {
            waits++;
            connected = true;
          });

  private static Supplier<String> failingWith(RuntimeException... failures) {
    Deque<RuntimeException> left = new ArrayDeque<>(List.of(failures));
    return () -> {
      if (left.isEmpty()) {
        return "started";
      }
      throw left.pop();
    };
  }

  @Test
  void retriesAfterALostConnectionOrSession() {
    Supplier<String> step =
        failingWith(
            new IllegalStateException(new KeeperException.ConnectionLossException()),
            new IllegalStateException(new KeeperException.SessionExpiredException()));

    assertThat(retry.run(step)).isEqualTo("started");
    assertThat(waits).isEqualTo(2);
  }

  @Test
  void retriesAnyFailureDuringAnOutageButNotAfterIt() {
    connected = false;
    RuntimeException denied = new IllegalStateException(new KeeperException.NoAuthException());

    assertThatThrownBy(() -> retry.run(failingWith(new IllegalStateException("timed out"), denied)))
        .isSameAs(denied);
    assertThat(waits).isEqualTo(1);
  }
}
