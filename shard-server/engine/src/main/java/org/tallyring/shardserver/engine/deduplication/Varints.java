package org.tallyring.shardserver.engine.deduplication;

import java.nio.ByteBuffer;

/** Reads and writes unsigned LEB128 integers at a buffer's position. */
public final class Varints {

  public static final int MAX_BYTES = 10;

  private Varints() {}

  static void put(ByteBuffer out, long value) {
    long rest = value;
    for (; rest >>> 7 != 0; rest >>>= 7) {
      out.put((byte) (rest | 0x80));
    }
    out.put((byte) rest);
  }

  public static long get(ByteBuffer in) {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = in.get();
      value |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return value;
      }
    }
  }
}
