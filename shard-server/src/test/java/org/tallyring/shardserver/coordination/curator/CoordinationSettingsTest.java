package org.tallyring.shardserver.coordination.curator;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

final class CoordinationSettingsTest {

  private static void assertRejected(
      String connectString, String clusterName, int timeoutMillis, int ranges, String message) {
    assertThatThrownBy(
            () -> new CoordinationSettings(connectString, clusterName, timeoutMillis, ranges))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }

  @Test
  void rejectsInvalidSettings() {
    assertRejected(" ", "main", 6000, 64, "connectString: \" \" (expected: host:port,...)");
    assertRejected(
        "localhost:7090", "", 6000, 64, "clusterName: \"\" (expected: a name without '/')");
    assertRejected("localhost:7090", "a/b", 6000, 64, "clusterName: \"a/b\"");
    assertRejected(
        "localhost:7090", "main", 0, 64, "sessionTimeoutMillis: 0 (expected: more than 0)");
    assertRejected("localhost:7090", "main", 6000, 63, "63");
  }
}
