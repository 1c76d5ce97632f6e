package org.tallyring.springboot;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;
import org.tallyring.client.RecordFailure;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;

/**
 * The {@code tallyring.*} configuration properties. IDEs show these descriptions.
 *
 * @param servers Bootstrap servers, as host:port: aggregators, shards or both. The client discovers
 *     the other shards. Rankings and queries need an aggregator in this list.
 * @param namespace Namespace to write to and read from.
 * @param deadline Timeout of each increment and read, including retries.
 * @param maxBytesInFlight Size of the buffer for unacknowledged increments.
 * @param maxBlock How long recording blocks while the buffer is full, before it throws. Default:
 *     the deadline.
 * @param exitTimeout How long the client flushes when the JVM exits, before it reports the
 *     remaining increments as failed.
 * @param tls Whether to use TLS. Setting a CA or a client certificate also enables it.
 * @param ca CA certificates that verify the servers, in PEM. Default: the JDK's trust store.
 * @param certificate Client certificate for mutual TLS, in PEM.
 * @param key Private key of the client certificate, in PKCS #8.
 * @param token Bearer token with which the application authenticates.
 * @param tokenFile File that contains the bearer token. It is reloaded when it changes.
 */
@ConfigurationProperties("tallyring")
record TallyringProperties(
    @DefaultValue List<String> servers,
    @DefaultValue("default") String namespace,
    @DefaultValue("2m") Duration deadline,
    @DefaultValue("32MB") DataSize maxBytesInFlight,
    @Nullable Duration maxBlock,
    @DefaultValue("5s") Duration exitTimeout,
    @DefaultValue("false") boolean tls,
    @Nullable Path ca,
    @Nullable Path certificate,
    @Nullable Path key,
    @Nullable String token,
    @Nullable Path tokenFile) {

  /**
   * Builds a client from these properties.
   *
   * @param onFailure receives failed increments; null to log them
   * @throws BadProperty if a property is invalid
   */
  TallyringClient toClient(@Nullable Consumer<RecordFailure> onFailure) {
    try {
      TallyringClient.Builder builder =
          TallyringClient.builder()
              .servers(servers)
              .namespace(namespace)
              .deadline(deadline)
              .maxBytesInFlight(maxBytesInFlight.toBytes())
              .exitTimeout(exitTimeout);
      if (maxBlock != null) {
        builder.maxBlock(maxBlock);
      }
      addLogin(builder);
      return (onFailure == null ? builder : builder.onFailure(onFailure)).build();
    } catch (TallyringException refused) {
      throw BadProperty.of(refused);
    }
  }

  private void addLogin(TallyringClient.Builder builder) {
    if (tls) {
      builder.tls();
    }
    if (ca != null) {
      builder.tls(ca);
    }
    if (certificate != null && key != null) {
      builder.certificate(certificate, key);
    } else if (certificate != null) {
      throw BadProperty.without("certificate", "key");
    } else if (key != null) {
      throw BadProperty.without("key", "certificate");
    }
    if (tokenFile != null) {
      builder.tokenFile(tokenFile);
    } else if (token != null) {
      builder.token(token);
    }
  }
}
