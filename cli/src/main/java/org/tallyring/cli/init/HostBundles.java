package org.tallyring.cli.init;

import static org.tallyring.cli.init.ShellWords.quote;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.tallyring.transport.file.DurableFiles;

/**
 * Gives each host a directory with only the files that its processes read, so that the CA's key,
 * the admin token and the data stay where they are. The files are symbolic links, so a new token or
 * certificate leaves no bundle stale.
 */
final class HostBundles {

  private static final List<String> SECURITY_SETTINGS =
      List.of("tls.cert", "tls.key", "tls.ca", "auth.callers", "zookeeper.login");

  private final Path directory;

  HostBundles(Path directory) {
    this.directory = directory.toAbsolutePath().normalize();
  }

  /** Adds the files of a process to the bundle of its host. */
  void add(PlannedProcess process) throws IOException {
    Path bundle = of(process.address().host());
    link(bundle, Path.of(process.fileName()));
    for (String setting : SECURITY_SETTINGS) {
      Object file = process.settings().get(setting);
      if (file != null) {
        link(bundle, Path.of("security").resolve(Path.of(file.toString()).getFileName()));
      }
    }
    Object seed = process.settings().get("zookeeper.seed-dir");
    if (seed != null) {
      link(bundle, directory.relativize(Path.of(seed.toString())));
    }
  }

  /** The command that copies a bundle to its host. */
  String copyCommand(String host) {
    String target = (host.contains(":") ? "[" + host + "]" : host) + ":" + directory + "/";
    // Without -s, rsync before 3.2.4 lets the remote shell split the path.
    String options = quote(directory).equals(directory.toString()) ? "-aL" : "-aLs";
    return String.join(" ", "rsync", options, quote(of(host) + "/"), quote(target));
  }

  private Path of(String host) {
    return directory.resolve("bundles").resolve(host);
  }

  /** Skips a file that the operator keeps elsewhere. */
  private void link(Path bundle, Path name) throws IOException {
    Path link = bundle.resolve(name);
    Path file = directory.resolve(name);
    if (Files.exists(file) && !Files.isSymbolicLink(link)) {
      Path parent = link.resolve("..").normalize();
      DurableFiles.createDirectories(parent);
      DurableFiles.persist(Files.createSymbolicLink(link, parent.relativize(file)));
    }
  }
}
