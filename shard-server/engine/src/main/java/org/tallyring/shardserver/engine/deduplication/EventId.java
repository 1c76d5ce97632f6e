package org.tallyring.shardserver.engine.deduplication;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import org.tallyring.topology.name.EventIdRules;

/**
 * An event id, left-aligned and zero-padded to 16 bytes. The length distinguishes ids that differ
 * only in trailing zeros.
 *
 * @param high the first eight bytes
 * @param low the last eight bytes
 * @param length 1 to {@value #MAX_LENGTH}
 */
public record EventId(long high, long low, int length) {

  public static final int MAX_LENGTH = EventIdRules.MAX_LENGTH;

  /** The id in {@code bytes[start, start + length)}. */
  public static EventId of(ByteBuffer bytes, int start, int length) {
    return length == MAX_LENGTH
        ? new EventId(bytes.getLong(start), bytes.getLong(start + Long.BYTES), length)
        : new EventId(
            leftAligned(bytes, start, Math.min(length, Long.BYTES)),
            leftAligned(bytes, start + Long.BYTES, length - Long.BYTES),
            length);
  }

  public ByteString bytes() {
    ByteBuffer bytes = ByteBuffer.allocate(MAX_LENGTH).putLong(high).putLong(low).flip();
    return ByteString.copyFrom(bytes, length);
  }

  /** Reads {@code count} bytes into the most significant bytes of a long. */
  private static long leftAligned(ByteBuffer bytes, int start, int count) {
    long leftAligned = 0;
    for (int i = 0; i < count; i++) {
      leftAligned |= (bytes.get(start + i) & 0xFFL) << (Long.SIZE - Byte.SIZE * (i + 1));
    }
    return leftAligned;
  }
}
