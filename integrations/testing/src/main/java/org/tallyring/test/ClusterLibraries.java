package org.tallyring.test;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The cluster with its libraries, which lie as one jar in the jar of this class. It is unpacked and
 * loaded once for the whole JVM.
 */
final class ClusterLibraries {

  private static final String JAR = "cluster.jar";

  private static final class OfThisJvm {
    static final ClassLoader INSTANCE = loader();
  }

  private ClusterLibraries() {}

  /** Their class loader, which knows no class of the tests but those of Java itself. */
  static ClassLoader loaderOfThisJvm() {
    return OfThisJvm.INSTANCE;
  }

  private static ClassLoader loader() {
    URLClassLoader loader =
        new URLClassLoader(
            "tallyring-cluster", new URL[] {unpacked()}, ClassLoader.getPlatformClassLoader());
    // Test runs have assertions on. Those of the libraries are not about the tests, and take time.
    loader.setDefaultAssertionStatus(false);
    // Not with a cluster, some of whose threads end later.
    Workspace.ofThisJvm().closeAtExit(loader);
    return loader;
  }

  private static URL unpacked() {
    Path jar = Workspace.ofThisJvm().newFolder("lib").resolve(JAR);
    try (InputStream content = ClusterLibraries.class.getResourceAsStream(JAR)) {
      if (content == null) {
        throw new LinkageError("the tallyring-test jar is incomplete; download it again");
      }
      Files.copy(content, jar);
      return jar.toUri().toURL();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
