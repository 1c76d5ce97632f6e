package org.tallyring.systemtests.cluster;

import io.grpc.CallCredentials;
import io.grpc.ChannelCredentials;
import io.grpc.CompositeChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.client.TallyringClient;
import org.tallyring.rpc.authentication.CallerFile;
import org.tallyring.transport.credential.CertificateFiles;
import org.tallyring.transport.credential.Credentials;
import org.tallyring.transport.credential.ShownToken;

/** TLS on every port of a cluster, tokens for callers and a login to ZooKeeper; or none of them. */
public final class ClusterSecurity {

  /** No TLS and no authentication. */
  public static final ClusterSecurity NONE = new ClusterSecurity(null);

  private final @Nullable SecurityDirectory files;

  private ClusterSecurity(@Nullable SecurityDirectory files) {
    this.files = files;
  }

  static ClusterSecurity create(Path directory, List<String> hosts) {
    SecurityDirectory files = new SecurityDirectory(directory);
    files.complete(hosts, Instant.now());
    // The previous release uses these files too, and does not know this caller's role.
    new CallerFile(files.callers()).remove("metrics");
    try {
      files.addZookeeperLogin();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new ClusterSecurity(files);
  }

  /** Opens the result of {@link #argument} in another process. */
  public static ClusterSecurity parse(String argument) {
    return argument.isEmpty()
        ? NONE
        : new ClusterSecurity(new SecurityDirectory(Path.of(argument)));
  }

  /** The directory of the certificates and tokens, or an empty string without security. */
  public String argument() {
    return files == null ? "" : String.valueOf(files.authority().getParent());
  }

  /** The settings of a process, by its subcommand. */
  Map<String, Object> settings(String command) {
    Map<String, Object> settings = new LinkedHashMap<>();
    if (files != null) {
      settings.put("tls.cert", files.certificate());
      settings.put("tls.key", files.key());
      settings.put("tls.ca", files.authority());
      boolean hasShard = command.equals("shard-server") || command.equals("node");
      if (hasShard || command.equals("aggregator")) {
        settings.put("auth.callers", files.callers());
      }
      if (hasShard) {
        settings.put("tls.storage", true);
        settings.put("zookeeper.login", files.zookeeperLogin());
      }
    }
    return settings;
  }

  /** The admin's credentials. */
  public Credentials credentials() {
    return files == null
        ? Credentials.NONE
        : Credentials.of(
            CertificateFiles.open(null, null, files.authority()),
            ShownToken.in(files.adminToken()));
  }

  /** The admin's credentials from gRPC's own classes, which every release has. */
  public ChannelCredentials channelCredentials() throws IOException {
    if (files == null) {
      return InsecureChannelCredentials.create();
    }
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
        "Bearer " + Files.readString(files.adminToken()).strip());
    return CompositeChannelCredentials.create(
        TlsChannelCredentials.newBuilder().trustManager(files.authority().toFile()).build(),
        new CallCredentials() {
          @Override
          public void applyRequestMetadata(
              RequestInfo request, Executor executor, MetadataApplier applier) {
            applier.apply(headers);
          }
        });
  }

  /** The command-line options with the admin's credentials. */
  public List<String> options() {
    return files == null
        ? List.of()
        : List.of(
            "--ca", files.authority().toString(), "--token-file", files.adminToken().toString());
  }

  /** A client builder with the admin's credentials. */
  public TallyringClient.Builder client() {
    TallyringClient.Builder client = TallyringClient.builder();
    return files == null ? client : client.tls(files.authority()).tokenFile(files.adminToken());
  }
}
