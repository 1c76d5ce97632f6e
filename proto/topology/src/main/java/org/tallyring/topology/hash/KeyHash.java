package org.tallyring.topology.hash;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Maps a key to its position on the ring: XXH3-64, seed 0, over the namespace in UTF-8, one zero
 * byte, then the key.
 *
 * <p>The hash is part of the wire contract and must never change. Clients and shards compute it
 * independently, and a mismatch would put counts in ranges where queries do not find them. The
 * golden vectors in {@code key-hash-vectors.tsv} pin it. The zero byte, which no namespace or key
 * can contain, distinguishes ("a", "bc") from ("ab", "c").
 *
 * <p>An instance hashes the keys of one namespace in a reused buffer. Not thread-safe.
 */
public final class KeyHash {

  /** The name of this hash in a cluster's configuration. */
  public static final String NAME = "xxh3-64";

  private static final Hasher64 XXH3 = Hashing.xxh3_64();

  private final int prefixLength;
  private byte[] buffer;

  /** Creates a hasher for the keys of a namespace. */
  public KeyHash(String namespace) {
    byte[] name = namespace.getBytes(StandardCharsets.UTF_8);
    prefixLength = name.length + 1;
    buffer = Arrays.copyOf(name, prefixLength + 64);
  }

  /** Hashes the key in {@code bytes[offset, offset + length)}. */
  public long hash(byte[] bytes, int offset, int length) {
    int total = prefixLength + length;
    if (total > buffer.length) {
      buffer = Arrays.copyOf(buffer, total);
    }
    System.arraycopy(bytes, offset, buffer, prefixLength, length);
    return XXH3.hashBytesToLong(buffer, 0, total);
  }

  /** Hashes a key. */
  public long hash(byte[] key) {
    return hash(key, 0, key.length);
  }
}
