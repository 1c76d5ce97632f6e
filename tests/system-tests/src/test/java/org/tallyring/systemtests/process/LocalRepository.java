package org.tallyring.systemtests.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * A private Maven repository that simulates {@code mvn install}. It holds this build's modules and
 * links to the downloaded dependencies, without changing the user's repository.
 */
public final class LocalRepository {

  private static final Path GROUP = Path.of("org", "tallyring");

  private final Path root;
  private final String version;

  private LocalRepository(Path root, String version) {
    this.root = root;
    this.version = version;
  }

  /**
   * Creates the repository.
   *
   * @param root must not exist
   * @param downloaded the repository that the build uses
   * @param version the version of all modules
   */
  public static LocalRepository create(Path root, Path downloaded, String version)
      throws IOException {
    Files.createDirectories(root.resolve(GROUP));
    link(downloaded, root);
    link(downloaded.resolve(GROUP.getParent()), root.resolve(GROUP.getParent()));
    return new LocalRepository(root, version);
  }

  /** Links each entry of {@code from} into {@code to}, unless it already exists there. */
  private static void link(Path from, Path to) throws IOException {
    try (Stream<Path> entries = Files.list(from)) {
      for (Path entry : entries.toList()) {
        Path link = to.resolve(entry.getFileName());
        if (!Files.exists(link)) {
          Files.createSymbolicLink(link, entry);
        }
      }
    }
  }

  /** Installs a module that has no jar. */
  public void install(String artifact, Path pom) throws IOException {
    Files.copy(pom, artifactDirectory(artifact).resolve(artifact + "-" + version + ".pom"));
  }

  /**
   * Installs a module with a jar.
   *
   * @param target the module's build directory
   */
  public void install(String artifact, Path pom, Path target) throws IOException {
    install(artifact, pom);
    String jar = artifact + "-" + version + ".jar";
    // Maven rejects a link whose target is outside the layout of a repository.
    Files.copy(target.resolve(jar), artifactDirectory(artifact).resolve(jar));
  }

  private Path artifactDirectory(String artifact) throws IOException {
    return Files.createDirectories(root.resolve(GROUP).resolve(artifact).resolve(version));
  }

  public Path root() {
    return root;
  }
}
