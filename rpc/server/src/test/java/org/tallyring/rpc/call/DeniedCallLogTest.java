package org.tallyring.rpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.rpc.authentication.Authenticator;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.transport.credential.Credentials;

final class DeniedCallLogTest {
  private final List<String> lines = new ArrayList<>();
  private Instant now = Instant.parse("2026-12-21T10:00:00Z");
  private final DeniedCallLog log =
      new DeniedCallLog(
          new ServerSecurity(null, Authenticator.OPEN, Credentials.NONE, lines::add), () -> now);

  @Test
  void oneSourceCannotHideTheOthers() {
    for (int i = 0; i < 1_000; i++) {
      log.add("", "127.0.0.2", "GET /top-k", Status.UNAUTHENTICATED);
    }
    log.add("bob", "127.0.0.2", "GET /top-k", Status.PERMISSION_DENIED);

    assertThat(lines).hasSize(DeniedCallLog.MAX_LINES_PER_SOURCE + 1);
    assertThat(lines.get(lines.size() - 2)).contains("\"omitting_until\":\"2026-12-21T10:10:00Z\"");
    assertThat(lines.get(lines.size() - 1)).contains("\"bob\"", "\"omitted_before\":990");
  }

  @Test
  void aFloodIsBoundedInLinesAndInLength() {
    for (int i = 0; i < 250; i++) {
      log.add("", "127.0.0." + i, "x".repeat(5_000), Status.UNAUTHENTICATED);
    }
    assertThat(lines).hasSize(DeniedCallLog.MAX_LINES).allMatch(line -> line.length() < 400);

    now = now.plus(DeniedCallLog.PERIOD);
    log.add("", "127.0.0.1", "GET /top-k", Status.UNAUTHENTICATED);

    assertThat(lines).last().asString().contains("\"omitted_before\":150");
  }
}
