package org.tallyring.cli.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The files with which ZooKeeper, bookies and their clients encrypt. All three are needed: who has
 * a certificate of the authority is let in, and nobody else.
 *
 * @param certificate what is shown
 * @param key its key
 * @param authorities whose certificates are accepted
 * @param plainToo whether a server also takes who does not encrypt
 */
public record StorageTls(Path certificate, Path key, Path authorities, boolean plainToo) {

  private static final Setting<Boolean> OPTIONAL = Setting.flag("tls.optional", false);

  /** Of shards: they had the files before there was anything to encrypt here. */
  static final Setting<Boolean> IN_SHARD = Setting.flag("tls.storage", false);

  private static final List<Setting<Optional<Path>>> FILES =
      List.of(SecurityConfig.CERTIFICATE, SecurityConfig.KEY, SecurityConfig.AUTHORITIES);

  /** A storage server's own settings and these. */
  static List<Setting<?>> with(List<Setting<?>> own) {
    List<Setting<?>> all = new ArrayList<>(own);
    all.addAll(FILES);
    all.add(OPTIONAL);
    return List.copyOf(all);
  }

  /** What a ZooKeeper server or a bookie is given; null for nothing. */
  static @Nullable StorageTls ofServer(Configuration given) {
    boolean plainToo = given.get(OPTIONAL);
    boolean none = FILES.stream().allMatch(file -> given.get(file).isEmpty());
    if (none && plainToo) {
      given.reject(OPTIONAL, true, "with tls.cert, tls.key and tls.ca");
    }
    return none ? null : files(given, plainToo);
  }

  /** With what a shard reaches both; null for nothing. */
  static @Nullable StorageTls ofShard(Configuration given) {
    return given.get(IN_SHARD) ? files(given, false) : null;
  }

  private static @Nullable StorageTls files(Configuration given, boolean plainToo) {
    for (Setting<Optional<Path>> file : FILES) {
      if (given.get(file).isEmpty()) {
        given.reject(
            file, "none", "a file, because tls.cert, tls.key and tls.ca are required together");
        return null;
      }
    }
    return new StorageTls(
        given.get(SecurityConfig.CERTIFICATE).orElseThrow(),
        given.get(SecurityConfig.KEY).orElseThrow(),
        given.get(SecurityConfig.AUTHORITIES).orElseThrow(),
        plainToo);
  }
}
