package org.tallyring.query.scan;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import org.apache.datasketches.hll.HllSketch;
import org.apache.datasketches.memory.internal.Util;

/**
 * Serializes distinct-user sketches, also on Java 25.
 *
 * <p>DataSketches' memory library fails to initialize unless {@code java.version} is 8, 11, 17 or
 * 21, and its versions for Java 25 do not run on 17. Only its off-heap memory, which is not used
 * here, depends on the version (apache/datasketches-memory#272). So on any other version, this
 * class makes the library read a property of its own. All serialization must go through it.
 */
public final class SketchBytes {

  private static final String JAVA_VERSION = "java.version";

  /** As long as the name that it replaces, so that the class file keeps its layout. */
  private static final String OWN_VERSION = "tally.sketch";

  static {
    String actual = System.getProperty(JAVA_VERSION);
    if (!actual.startsWith("17.") && !actual.startsWith("21.")) {
      redirectVersionCheck();
    }
  }

  private SketchBytes() {}

  private static void redirectVersionCheck() {
    System.setProperty(OWN_VERSION, "17.0");
    try (InputStream original = Util.class.getResourceAsStream("ResourceImpl.class")) {
      byte[] redirected =
          new String(original.readAllBytes(), ISO_8859_1)
              .replace(JAVA_VERSION, OWN_VERSION)
              .getBytes(ISO_8859_1);
      MethodHandles.privateLookupIn(Util.class, MethodHandles.lookup()).defineClass(redirected);
    } catch (IOException | IllegalAccessException e) {
      throw new LinkageError("cannot adapt datasketches-memory 3 to this Java version", e);
    }
  }

  /** The shortest form, for messages. */
  static byte[] compact(HllSketch sketch) {
    return sketch.toCompactByteArray();
  }

  /** The form that retains the layout of the sketch, for storage. */
  public static byte[] updatable(HllSketch sketch) {
    return sketch.toUpdatableByteArray();
  }

  /** Reads either form. */
  public static HllSketch read(byte[] bytes) {
    return HllSketch.heapify(bytes);
  }
}
