package org.tallyring.query.scan;

import org.apache.datasketches.hll.HllSketch;

/**
 * Serializes distinct-user sketches, also on Java 25.
 *
 * <p>DataSketches' memory library fails to initialize unless {@code java.version} is 8, 11, 17 or
 * 21, and its versions for Java 25 do not run on 17. Only its off-heap memory, which is not used
 * here, depends on the version (apache/datasketches-memory#272). So on any other version, this
 * class initializes the library while the property says 17. All serialization must go through it.
 */
public final class SketchBytes {

  private static final String JAVA_VERSION = "java.version";

  static {
    String actual = System.getProperty(JAVA_VERSION);
    if (!actual.startsWith("17.") && !actual.startsWith("21.")) {
      initializeAsJava17(actual);
    }
  }

  private SketchBytes() {}

  private static void initializeAsJava17(String actual) {
    System.setProperty(JAVA_VERSION, "17.0");
    try {
      Class.forName("org.apache.datasketches.memory.internal.ResourceImpl");
    } catch (ClassNotFoundException e) {
      throw new LinkageError("datasketches-memory is missing, or is not version 3", e);
    } finally {
      System.setProperty(JAVA_VERSION, actual);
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
