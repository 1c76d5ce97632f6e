package org.tallyring.test;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Loads the cluster and its dependencies from a jar that is nested in this library's jar. It is
 * extracted and loaded once per JVM.
 */
final class ClusterLibraries {

  private static final String JAR = "cluster.jar";

  private static final class Holder {
    static final ClassLoader INSTANCE = loader();
  }

  private ClusterLibraries() {}

  /** The cluster's class loader. It shares only the JDK's classes with the tests. */
  static ClassLoader loaderOfThisJvm() {
    return Holder.INSTANCE;
  }

  private static ClassLoader loader() {
    URLClassLoader loader =
        new URLClassLoader(
            "tallyring-cluster", new URL[] {extractJar()}, ClassLoader.getPlatformClassLoader());
    // Tests run with assertions enabled. Those of the cluster's libraries would only slow them
    // down.
    loader.setDefaultAssertionStatus(false);
    // Closed at exit and not with a cluster, because some threads outlive their cluster.
    Workspace.ofThisJvm().closeAtExit(loader);
    return loader;
  }

  private static URL extractJar() {
    Path jar = Workspace.ofThisJvm().newDirectory("lib").resolve(JAR);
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
