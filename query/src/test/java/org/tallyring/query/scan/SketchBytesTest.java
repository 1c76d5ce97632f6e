package org.tallyring.query.scan;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.datasketches.hll.HllSketch;
import org.apache.datasketches.memory.Memory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SketchBytesTest {

  @ParameterizedTest
  @ValueSource(strings = {"17.0.15", "21.0.8", "22", "25.0.3"})
  void worksOnEveryJavaVersionWithoutFakingIt(String version) throws Exception {
    HllSketch sketch = new HllSketch(10);
    sketch.update("only user");
    byte[] bytes = SketchBytes.compact(sketch);
    URL[] jars = {location(SketchBytes.class), location(HllSketch.class), location(Memory.class)};

    Properties actual = System.getProperties();
    AtomicBoolean faked = new AtomicBoolean();
    Properties observed =
        new Properties(actual) {
          @Override
          public synchronized Object setProperty(String key, String value) {
            faked.compareAndSet(false, key.equals("java.version") && !value.equals(version));
            return super.setProperty(key, value);
          }
        };
    observed.setProperty("java.version", version);
    System.setProperties(observed);
    // The library checks the version once per class loader.
    try (URLClassLoader fresh = new URLClassLoader(jars, ClassLoader.getPlatformClassLoader())) {
      Object read =
          fresh
              .loadClass(SketchBytes.class.getName())
              .getMethod("read", byte[].class)
              .invoke(null, (Object) bytes);

      assertThat(read.getClass().getMethod("getEstimate").invoke(read)).isEqualTo(1.0);
      assertThat(faked).isFalse();
    } finally {
      System.setProperties(actual);
    }
  }

  private static URL location(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
  }
}
