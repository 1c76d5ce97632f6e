package org.tallyring.cli.init;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import org.apache.commons.io.file.PathUtils;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.node.DataDirectory;
import org.tallyring.node.zookeeper.ZooKeeperSeed;
import org.tallyring.transport.file.DurableFiles;

/**
 * The standalone whose data a new cluster takes over. Its bookie continues in place, on the first
 * host.
 *
 * @param bookie the bookie's data directory
 * @param zooKeeper ZooKeeper's data directory
 * @param seed where that is copied to, for all ZooKeeper servers
 * @param security its security directory; null if it was not secured
 */
public record StandaloneOrigin(
    Path bookie, Path zooKeeper, Path seed, @Nullable SecurityDirectory security) {

  static StandaloneOrigin of(DataDirectory data, Path output) {
    SecurityDirectory security = SecurityDirectory.ofStandalone(data.root());
    return new StandaloneOrigin(
        data.bookie(),
        data.zooKeeper(),
        output.resolve("zookeeper-seed"),
        Files.exists(security.callers()) ? security : null);
  }

  /** Copies ZooKeeper's data and, for a secured cluster, the certificates and tokens. */
  void copyTo(@Nullable SecurityDirectory target) throws IOException {
    DurableFiles.createDirectories(seed);
    // It has the webhooks' URLs and signing key.
    if (Files.getFileStore(seed).supportsFileAttributeView("posix")) {
      Files.setPosixFilePermissions(seed, PosixFilePermissions.fromString("rwxr-x---"));
    }
    ZooKeeperSeed.copyIfEmpty(zooKeeper, seed);
    if (security != null && target != null) {
      PathUtils.copyDirectory(security.path(), target.path(), StandardCopyOption.COPY_ATTRIBUTES);
      DurableFiles.persist(target.path());
    }
  }
}
