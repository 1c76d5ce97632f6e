package org.tallyring.systemtests;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

@Tag(Tier.EXTENDED)
final class StandaloneStopIT {
  private static final String EVENT = "{\"metric\":\"clicks\",\"key\":\"a\"}";

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void aWriteInFlightFinishesAfterSigterm() throws IOException {
    try (Standalone cluster = Standalone.start(processes);
        Socket connection = new Socket(InetAddress.getLoopbackAddress(), cluster.port())) {
      assertThat(cluster.api().post("/v1/namespaces/default/events", EVENT).status())
          .isEqualTo(200);
      connection.setSoTimeout((int) Waits.TIMEOUT.toMillis());
      var responses =
          new BufferedReader(new InputStreamReader(connection.getInputStream(), US_ASCII));
      String head =
          "POST /v1/namespaces/default/events HTTP/1.1\r\nhost: localhost\r\n"
              + "expect: 100-continue\r\ncontent-length: %d\r\n\r\n".formatted(EVENT.length());
      connection.getOutputStream().write(head.getBytes(US_ASCII));
      assertThat(responses.readLine()).startsWith("HTTP/1.1 100");

      cluster.process().sendSigterm();
      await().until(() -> cluster.api().get("/readyz").status() == 503);
      connection.getOutputStream().write(EVENT.getBytes(US_ASCII));

      assertThat(responses.lines().filter(line -> line.startsWith("HTTP/")).findFirst())
          .hasValue("HTTP/1.1 200 OK");
      assertThat(cluster.process().awaitExit(Waits.TIMEOUT)).isZero();
    }
  }
}
