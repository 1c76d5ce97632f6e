package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.TlsServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.security.SecurityDirectory;

final class ExpiredCertificateTest {

  @Test
  void theErrorAdvisesARenewal(@TempDir Path directory) throws IOException {
    SecurityDirectory files = new SecurityDirectory(directory);
    files.complete(List.of("127.0.0.1"), Instant.now().minus(Duration.ofDays(900)));
    Server server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                TlsServerCredentials.create(files.certificate().toFile(), files.key().toFile()))
            .build()
            .start();
    try {
      Shell.Outcome status =
          new Shell()
              .run("status", "--server=127.0.0.1:" + server.getPort(), "--ca=" + files.authority());

      assertThat(status.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(status.err())
          .contains("its certificate has expired", "tally init certificate")
          .doesNotContain("--ca");
    } finally {
      server.shutdownNow();
    }
  }
}
