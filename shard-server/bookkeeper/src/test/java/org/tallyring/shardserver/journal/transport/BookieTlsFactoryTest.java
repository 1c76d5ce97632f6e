package org.tallyring.shardserver.journal.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLEngine;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.tls.SecurityHandlerFactory;
import org.apache.bookkeeper.tls.SecurityProviderFactoryFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.rpc.certificate.CertificateAuthority;

final class BookieTlsFactoryTest {

  /** On NIO, BookKeeper passes localhost for a bookie at 127.0.0.1. */
  @ParameterizedTest
  @CsvSource({"127.0.0.1, 127.0.0.1", "127.0.0.1 localhost, localhost", "127.0.0.2, localhost"})
  void verifiesABookieByItsConfiguredHost(String hosts, String verified, @TempDir Path directory)
      throws Exception {
    Path certificate = directory.resolve("server.pem");
    Path key = directory.resolve("server.key");
    CertificateAuthority.in(directory, Instant.now())
        .issue("server", List.of(hosts.split(" ", -1)), Instant.now(), certificate, key);
    ClientConfiguration configuration = new ClientConfiguration();
    BookieTls.settings(certificate, key, directory.resolve("ca.pem"), false)
        .forEach(configuration::setProperty);
    SecurityHandlerFactory factory =
        SecurityProviderFactoryFactory.getSecurityProviderFactory(
            configuration.getTLSProviderFactoryClass());
    factory.init(
        SecurityHandlerFactory.NodeType.Client, configuration, UnpooledByteBufAllocator.DEFAULT);

    // Further connections must not read the key again.
    Files.delete(key);
    factory.init(
        SecurityHandlerFactory.NodeType.Client, configuration, UnpooledByteBufAllocator.DEFAULT);

    SSLEngine engine = factory.newTLSHandler("localhost", 3181).engine();

    assertThat(engine.getPeerHost()).isEqualTo(verified);
    assertThat(engine.getSSLParameters().getEndpointIdentificationAlgorithm()).isEqualTo("HTTPS");
  }
}
