package org.tallyring.cli.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The mutual TLS files of ZooKeeper, bookies and their clients. All three are required, because a
 * certificate signed by the CA is what authenticates a peer.
 *
 * @param key the certificate's private key
 * @param authorities the trusted CA certificates
 * @param allowsPlaintext whether a server also accepts plaintext connections
 */
public record StorageTls(Path certificate, Path key, Path authorities, boolean allowsPlaintext) {

  private static final Setting<Boolean> OPTIONAL = Setting.flag("tls.optional", false);

  /** Shards must opt in, because they may have the same files for their gRPC port alone. */
  static final Setting<Boolean> SHARD_ENABLED = Setting.flag("tls.storage", false);

  private static final List<Setting<Optional<Path>>> FILES =
      List.of(SecurityConfig.CERTIFICATE, SecurityConfig.KEY, SecurityConfig.AUTHORITIES);

  /** Whether a server with these files accepts only clients that have a certificate. */
  public static boolean isRequired(@Nullable StorageTls tls) {
    return tls != null && !tls.allowsPlaintext();
  }

  /** Returns a storage server's own settings, followed by the TLS settings. */
  static List<Setting<?>> with(List<Setting<?>> own) {
    List<Setting<?>> all = new ArrayList<>(own);
    all.addAll(FILES);
    all.add(OPTIONAL);
    return List.copyOf(all);
  }

  /** Returns the files of a ZooKeeper server or a bookie; null for plaintext. */
  static @Nullable StorageTls ofServer(Configuration settings) {
    boolean allowsPlaintext = settings.get(OPTIONAL);
    boolean none = FILES.stream().allMatch(file -> settings.get(file).isEmpty());
    if (none && allowsPlaintext) {
      settings.reject(OPTIONAL, true, "with tls.cert, tls.key and tls.ca");
    }
    return none ? null : files(settings, allowsPlaintext);
  }

  /** Returns the files with which a shard connects to ZooKeeper and bookies; null for plaintext. */
  static @Nullable StorageTls ofShard(Configuration settings) {
    return settings.get(SHARD_ENABLED) ? files(settings, false) : null;
  }

  private static @Nullable StorageTls files(Configuration settings, boolean allowsPlaintext) {
    for (Setting<Optional<Path>> file : FILES) {
      if (settings.get(file).isEmpty()) {
        settings.reject(
            file, "none", "a file, because tls.cert, tls.key and tls.ca are required together");
        return null;
      }
    }
    return new StorageTls(
        settings.get(SecurityConfig.CERTIFICATE).orElseThrow(),
        settings.get(SecurityConfig.KEY).orElseThrow(),
        settings.get(SecurityConfig.AUTHORITIES).orElseThrow(),
        allowsPlaintext);
  }
}
