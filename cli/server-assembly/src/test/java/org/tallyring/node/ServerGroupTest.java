package org.tallyring.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class ServerGroupTest {

  @Test
  void reportsAFailedCloseAfterClosingTheRest() {
    ServerGroup servers =
        new ServerGroup(() -> new PrometheusMeterRegistry(PrometheusConfig.DEFAULT));
    AtomicBoolean closed = new AtomicBoolean();
    IOException failure = new IOException("the disk is gone");
    servers.closeOnStop(() -> closed.set(true));
    servers.closeOnStop(() -> {
      throw failure;
    });

    assertThatThrownBy(servers::close).hasCause(failure);
    assertThat(closed).isTrue();
  }
}
