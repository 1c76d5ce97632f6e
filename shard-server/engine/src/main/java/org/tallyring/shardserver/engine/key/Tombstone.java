package org.tallyring.shardserver.engine.key;

import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hasher128;
import com.dynatrace.hash4j.hashing.Hashing;
import java.nio.ByteBuffer;

/**
 * The placeholder for a deleted key whose event ids have not expired: a zero byte, which no key
 * contains, and a 128-bit hash of the key.
 */
public final class Tombstone {

  private static final Hasher128 HASH = Hashing.xxh3_128();
  private static final int LENGTH = 1 + 2 * Long.BYTES;

  private Tombstone() {}

  public static byte[] of(byte[] bytes, int offset, int length) {
    HashValue128 hash = HASH.hashBytesTo128Bits(bytes, offset, length);
    return ByteBuffer.allocate(LENGTH)
        .put((byte) 0)
        .putLong(hash.getMostSignificantBits())
        .putLong(hash.getLeastSignificantBits())
        .array();
  }

  public static boolean is(byte[] bytes, int offset, int length) {
    return length == LENGTH && bytes[offset] == 0;
  }
}
