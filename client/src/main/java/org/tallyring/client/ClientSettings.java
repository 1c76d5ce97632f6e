package org.tallyring.client;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.credential.CertificateFiles;
import org.tallyring.proto.credential.Credentials;
import org.tallyring.proto.credential.ShownToken;
import org.tallyring.proto.v1.ErrorReason;

/** The values of a {@link TallyringClient.Builder}, with their defaults. Not thread-safe. */
final class ClientSettings {

  static final long MIN_BUFFER_BYTES = 64 << 10;

  List<String> servers = List.of();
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

  /** Bulk loads written against earlier releases rely on backpressure through a failover. */
  Duration effectiveMaxBlock() {
    return maxBlock != null ? maxBlock : deadline;
  }

  Credentials credentials() {
    return Credentials.of(
        useTls ? load(() -> CertificateFiles.open(certificate, key, authorities)) : null, token);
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
            // First, or one failed reload would be the last.
            scheduleReload(credentials, loop);
            credentials.reload();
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

  static void checkAddress(String address) {
    int colon = address.lastIndexOf(':');
    boolean valid = colon > 0 && colon < address.length() - 1 && address.length() - colon <= 6;
    // gRPC would try to resolve an HTTP URL or a comma-separated list as a host until the
    // deadline. Its own schemes are valid: dns:///shards:7070.
    valid = valid && !address.matches("https?://.*|.*[\\s,].*");
    for (int i = colon + 1; valid && i < address.length(); i++) {
      valid = address.charAt(i) >= '0' && address.charAt(i) <= '9';
    }
    int port = valid ? Integer.parseInt(address.substring(colon + 1)) : 0;
    valid = port > 0 && port <= 65_535;
    if (!valid) {
      Arguments.reject(
          ErrorReason.ERROR_REASON_BAD_PARAMETER, "servers: " + address + " (expected: host:port)");
    }
  }
}
