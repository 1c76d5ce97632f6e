package org.tallyring.shardserver.engine.strategy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.apache.datasketches.hash.MurmurHash3;
import org.apache.datasketches.hll.HllSketch;
import org.tallyring.query.scan.Users;

/**
 * A short form of a {@link UserSketch} that restores it bit for bit. Part of the storage format.
 *
 * <p>A sketch of up to {@value #MAX_COUPONS} users is its coupons, DataSketches' 4-byte hashes, in
 * the order of arrival. Any other is longer: the number of words in its serialized form, a bitmap
 * of those that are not 0, and those words. All are little-endian ints.
 */
record PackedUsers(int log2Registers, ByteString bytes) implements Users {

  static final int MAX_COUPONS = 7;

  // The constants of DataSketches' serialized form.
  private static final int LIST_HEADER_WORDS = 2;
  private static final long HASH_SEED = 9001;
  private static final int ADDRESS_BITS = 26;

  /** The coupon that a sketch derives from a user. It is never 0. */
  static int couponOf(byte[] user) {
    long[] hash = MurmurHash3.hash(user, HASH_SEED);
    int rank = Math.min(62, Long.numberOfLeadingZeros(hash[1])) + 1;
    return rank << ADDRESS_BITS | ((int) hash[0] & ((1 << ADDRESS_BITS) - 1));
  }

  static PackedUsers ofCoupons(int log2Registers, int[] coupons) {
    return new PackedUsers(
        log2Registers, UnsafeByteOperations.unsafeWrap(bytesOf(coupons, coupons.length)));
  }

  /** Packs a result of {@link UserSketch#toBytes}. */
  static PackedUsers of(int log2Registers, ByteString serialized) {
    int[] words = wordsOf(serialized);
    if (words.length == LIST_HEADER_WORDS + MAX_COUPONS + 1) {
      PackedUsers list =
          ofCoupons(
              log2Registers,
              Arrays.stream(words, LIST_HEADER_WORDS, words.length - 1)
                  .filter(word -> word != 0)
                  .toArray());
      if (!list.bytes.isEmpty() && list.serialized().equals(serialized)) {
        return list;
      }
    }
    int end = firstWord(words.length);
    int[] packed = new int[end + words.length + MAX_COUPONS];
    packed[0] = words.length;
    for (int i = 0; i < words.length; i++) {
      if (words[i] != 0) {
        packed[1 + i / Integer.SIZE] |= 1 << i;
        packed[end++] = words[i];
      }
    }
    return new PackedUsers(
        log2Registers,
        UnsafeByteOperations.unsafeWrap(bytesOf(packed, Math.max(end, MAX_COUPONS + 1))));
  }

  boolean isList() {
    return bytes.size() <= MAX_COUPONS * Integer.BYTES;
  }

  /** The coupons of a {@linkplain #isList list}. */
  int[] coupons() {
    return wordsOf(bytes);
  }

  /** The form of {@link UserSketch#toBytes}. */
  ByteString serialized() {
    return UnsafeByteOperations.unsafeWrap(unpack());
  }

  @Override
  public long users() {
    return isList() ? bytes.size() / Integer.BYTES : Math.round(sketch().getEstimate());
  }

  @Override
  public HllSketch sketch() {
    return HllSketch.heapify(unpack());
  }

  private byte[] unpack() {
    int[] packed = wordsOf(bytes);
    int[] words = new int[isList() ? LIST_HEADER_WORDS + MAX_COUPONS + 1 : packed[0]];
    if (isList()) {
      // Header length, version, family, precision; capacity, flags, size, and mode LIST of HLL_8.
      words[0] = 0x07_01_02 | log2Registers << 24;
      words[1] = 0x08_00_00_03 | packed.length << 16;
      System.arraycopy(packed, 0, words, LIST_HEADER_WORDS, packed.length);
    } else {
      int next = firstWord(words.length);
      for (int start = 0; start < words.length; start += Integer.SIZE) {
        for (int bits = packed[1 + start / Integer.SIZE]; bits != 0; bits &= bits - 1) {
          words[start + Integer.numberOfTrailingZeros(bits)] = packed[next++];
        }
      }
    }
    return bytesOf(words, words.length);
  }

  private static int firstWord(int words) {
    return 1 + (words + Integer.SIZE - 1) / Integer.SIZE;
  }

  private static int[] wordsOf(ByteString bytes) {
    int[] words = new int[bytes.size() / Integer.BYTES];
    bytes.asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN).asIntBuffer().get(words);
    return words;
  }

  private static byte[] bytesOf(int[] words, int count) {
    ByteBuffer bytes = ByteBuffer.allocate(count * Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    bytes.asIntBuffer().put(words, 0, count);
    return bytes.array();
  }
}
