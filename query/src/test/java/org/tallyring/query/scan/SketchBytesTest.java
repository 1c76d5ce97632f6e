package org.tallyring.query.scan;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import org.apache.datasketches.hll.HllSketch;
import org.apache.datasketches.memory.Memory;
import org.junit.jupiter.api.Test;

final class SketchBytesTest {

  @Test
  void readsASketchOnAJavaVersionThatTheLibraryRejects() throws Exception {
    HllSketch sketch = new HllSketch(10);
    sketch.update("only user");
    byte[] bytes = SketchBytes.compact(sketch);
    URL[] jars = {location(SketchBytes.class), location(HllSketch.class), location(Memory.class)};

    String actual = System.getProperty("java.version");
    System.setProperty("java.version", "25.0.3");
    // The library checks the version once per class loader.
    try (URLClassLoader fresh = new URLClassLoader(jars, ClassLoader.getPlatformClassLoader())) {
      Object read =
          fresh
              .loadClass(SketchBytes.class.getName())
              .getMethod("read", byte[].class)
              .invoke(null, (Object) bytes);

      assertThat(read.getClass().getMethod("getEstimate").invoke(read)).isEqualTo(1.0);
      assertThat(System.getProperty("java.version")).isEqualTo("25.0.3");
    } finally {
      System.setProperty("java.version", actual);
    }
  }

  private static URL location(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
  }
}
