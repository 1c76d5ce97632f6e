package org.tallyring.client;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.transport.credential.CertificateFiles;
import org.tallyring.transport.credential.Credentials;
import org.tallyring.transport.credential.ShownToken;

/** The values of a {@link TallyringClient.Builder}, with their defaults. Not thread-safe. */
final class ClientSettings {

  static final long MIN_BUFFER_BYTES = 64 << 10;

  List<String> servers = List.of();
  private List<String> schemes = List.of();
  String namespace = "default";
  Duration deadline = Duration.ofMinutes(2);
  long maxBytesInFlight = 32 << 20;
  @Nullable Duration maxBlock;

  /** Half of the 10 s that Docker grants before it kills a process. */
  Duration exitTimeout = Duration.ofSeconds(5);

  @Nullable Consumer<RecordFailure> onFailure;
  boolean useTls;
  @Nullable Path authorities;
  @Nullable Path certificate;
  @Nullable Path key;
  @Nullable ShownToken token;

  /** Bulk loads rely on backpressure through a failover. */
  Duration effectiveMaxBlock() {
    return maxBlock != null ? maxBlock : deadline;
  }

  void setServers(List<String> addresses) {
    List<ServerAddress> parsed = ServerAddress.parseAll(addresses);
    servers = parsed.stream().map(ServerAddress::target).toList();
    schemes = parsed.stream().map(ServerAddress::scheme).toList();
  }

  Credentials credentials() {
    boolean tls = useTls || schemes.contains("https");
    if (tls && schemes.contains("http")) {
      Arguments.reject(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "servers: an http URL (expected: host:port or an https URL, because TLS is configured)");
    }
    return Credentials.of(
        tls ? load(() -> CertificateFiles.open(certificate, key, authorities)) : null, token);
  }

  /** Reports an invalid file or token as BAD_PARAMETER, like any other setting. */
  static <T> T load(Supplier<T> read) {
    try {
      return read.get();
    } catch (IllegalArgumentException e) {
      throw TallyringException.definite(
          ErrorReason.ERROR_REASON_BAD_PARAMETER, String.valueOf(e.getMessage()), e);
    }
  }

  static void scheduleReload(Credentials credentials, EventLoop loop) {
    if (credentials.isFromFiles()) {
      loop.schedule(
          () -> {
            scheduleReload(credentials, loop);
            try {
              credentials.reload();
            } catch (RuntimeException failure) {
              // It would stop the client, although the previous credentials still work.
              LoggerFactory.getLogger(ClientSettings.class)
                  .warn("Cannot reload the credentials; the previous ones stay in use.", failure);
            }
          },
          Credentials.READ_EVERY);
    }
  }

  void requireServers() {
    if (servers.isEmpty()) {
      Arguments.reject(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "servers: none (expected: at least one host:port)");
    }
  }
}
