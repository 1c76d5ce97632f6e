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
 * What the application's configuration says about its client. Editors show the descriptions.
 *
 * @param servers Where to find the cluster, as host:port: aggregators, shards or both. A few that
 *     are seldom down together are enough; rankings need an aggregator among them.
 * @param namespace The namespace to record to and to read from.
 * @param deadline How long an increment or a read may wait for its answer.
 * @param maxBytesInFlight How much memory increments may take that wait for their answers. When it
 *     is used up, recording waits.
 * @param tls Whether connections are encrypted. With one of the files below they are in any case.
 * @param ca The authority that signed the servers' certificates, in PEM. Default: those that the
 *     JDK knows.
 * @param certificate The certificate to show to servers, in PEM.
 * @param key The key of that certificate, in PKCS #8.
 * @param token The token by which servers know the application.
 * @param tokenFile The file that has the token, which is followed when it changes.
 */
@ConfigurationProperties("tallyring")
record TallyringProperties(
    @DefaultValue List<String> servers,
    @DefaultValue("default") String namespace,
    @DefaultValue("2m") Duration deadline,
    @DefaultValue("32MB") DataSize maxBytesInFlight,
    @DefaultValue("false") boolean tls,
    @Nullable Path ca,
    @Nullable Path certificate,
    @Nullable Path key,
    @Nullable String token,
    @Nullable Path tokenFile) {

  /**
   * A client with these properties.
   *
   * @param onFailure told of failed increments; null to log them
   * @throws BadProperty if there is none
   */
  TallyringClient toClient(@Nullable Consumer<RecordFailure> onFailure) {
    try {
      TallyringClient.Builder builder =
          TallyringClient.builder()
              .servers(servers)
              .namespace(namespace)
              .deadline(deadline)
              .maxBytesInFlight(maxBytesInFlight.toBytes());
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
    }
    if (tokenFile != null) {
      builder.tokenFile(tokenFile);
    } else if (token != null) {
      builder.token(token);
    }
  }
}
