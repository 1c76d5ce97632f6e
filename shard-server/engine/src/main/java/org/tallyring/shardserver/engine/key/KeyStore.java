package org.tallyring.shardserver.engine.key;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.ObjLongConsumer;

/**
 * Stores key bytes by slot, in primitive arrays, because object headers would outweigh the keys.
 *
 * <p>Most keys have at most {@value #MAX_SHORT} bytes. They are stored inline as three big-endian
 * {@code long}s in a page of {@value #PAGE_SLOTS} slots: the bytes, zero padding, and the length in
 * the last byte. Reading one needs no indirection and at most two cache lines, and the words
 * compare as the bytes do. A longer key has its first 8 bytes inline, and its address in a {@link
 * KeySlab}.
 */
public final class KeyStore {

  /** The maximum length of an inline key. */
  static final int MAX_SHORT = 3 * Long.BYTES - 1;

  private static final int WORDS = 3;
  private static final int PAGE_BITS = 12;
  private static final int PAGE_SLOTS = 1 << PAGE_BITS;
  private static final int PAGE_MASK = PAGE_SLOTS - 1;

  // The first page grows to its full size by doubling, so that a small namespace costs little.
  private static final int FIRST_PAGE_SLOTS = 16;

  /** The length byte of a key that is in the slab. */
  private static final int LONG_KEY = 0xFF;

  private static final VarHandle WORD =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  /** Stands in for every page whose slots are all free. Never written. */
  private static final long[] FREE_PAGE = new long[PAGE_SLOTS * WORDS];

  /** Common to a store and its frozen views, which also share most of their memory. */
  private static final class Origin {
    volatile boolean abandoned;
  }

  private final Origin origin;
  private final KeySlab longKeys;
  private long[][] pages;

  /** The pages that no view shares, so that their keys may be replaced in place. */
  private final BitSet owned = new BitSet();

  /** The bytes of replaced long keys that still occupy the slab. */
  private long replacedBytes;

  /** Keeps the JIT compiler from eliminating the prefetching reads. */
  @SuppressWarnings("UnusedVariable")
  private long prefetchSink;

  KeyStore() {
    this(new KeySlab(), new long[][] {new long[FIRST_PAGE_SLOTS * WORDS]}, new Origin());
  }

  private KeyStore(KeySlab longKeys, long[][] pages, Origin origin) {
    this.origin = origin;
    this.longKeys = longKeys;
    this.pages = pages;
  }

  /** A view of the current keys, which any thread may read while more are added. */
  KeyStore frozen() {
    owned.clear();
    return new KeyStore(longKeys.frozen(), pages.clone(), origin);
  }

  void abandon() {
    origin.abandoned = true;
  }

  /**
   * Whether only frozen views keep these keys on the heap, so that no namespace accounts for them.
   */
  public boolean isAbandoned() {
    return origin.abandoned;
  }

  /** Reports the heap of the keys as one part for all views; as 0 while a namespace covers it. */
  public void forEachPart(boolean evictable, ObjLongConsumer<Object> parts) {
    parts.accept(origin, evictable || isAbandoned() ? bytes() : 0);
  }

  /**
   * Prefetches keys. This loop has far fewer instructions than a comparison, so more cache misses
   * overlap in the CPU's out-of-order window.
   *
   * @param slots may contain {@link KeyTable#NO_SLOT}
   */
  void touch(int[] slots, int count) {
    long sum = 0;
    for (int i = 0; i < count; i++) {
      int slot = Math.max(slots[i], 0);
      int at = (slot & PAGE_MASK) * WORDS;
      long[] page = pages[slot >>> PAGE_BITS];
      sum += page[at] + page[at + WORDS - 1];
    }
    prefetchSink = sum;
  }

  /** Writes the key of the next unused slot, or of one whose page no view shares. */
  void append(int slot, byte[] bytes, int offset, int length) {
    int index = slot >>> PAGE_BITS;
    int at = (slot & PAGE_MASK) * WORDS;
    ensureCapacity(index, at);
    if (pages[index] == FREE_PAGE) {
      if (length == 0) {
        return;
      }
      pages[index] = FREE_PAGE.clone();
    }
    long[] page = pages[index];
    page[at] = word(bytes, offset, length, 0);
    if (length <= MAX_SHORT) {
      page[at + 1] = word(bytes, offset, length, 1);
      page[at + 2] = word(bytes, offset, length, 2) | length;
    } else {
      page[at + 1] = longKeys.append(bytes, offset, length);
      page[at + 2] = LONG_KEY;
    }
    if (length == 0 && page[page.length - 1] == 0 && Arrays.equals(page, FREE_PAGE)) {
      pages[index] = FREE_PAGE;
    }
  }

  /** Replaces a slot's key. Frozen views keep the old one. */
  void replace(int slot, byte[] bytes, int offset, int length) {
    int index = slot >>> PAGE_BITS;
    if (!owned.get(index)) {
      pages[index] = pages[index].clone();
      owned.set(index);
    }
    int before = length(slot);
    replacedBytes += before > MAX_SHORT ? before : 0;
    append(slot, bytes, offset, length);
  }

  /** This store, or a copy without the replaced keys if those take 25% of the slab. */
  KeyStore compacted(int size) {
    if (replacedBytes * 4 < longKeys.bytes()) {
      return this;
    }
    KeyStore copy = new KeyStore();
    for (int slot = 0; slot < size; slot++) {
      byte[] key = get(slot);
      copy.append(slot, key, 0, key.length);
    }
    return copy;
  }

  boolean startsWith(int slot, byte[] prefix) {
    int inWord = Math.min(prefix.length, Long.BYTES);
    long differing =
        pages[slot >>> PAGE_BITS][(slot & PAGE_MASK) * WORDS] ^ word(prefix, 0, inWord, 0);
    return Long.numberOfLeadingZeros(differing) >= inWord * Byte.SIZE
        && length(slot) >= prefix.length
        && Arrays.equals(get(slot), 0, prefix.length, prefix, 0, prefix.length);
  }

  private void ensureCapacity(int index, int at) {
    if (index == pages.length) {
      pages = Arrays.copyOf(pages, pages.length * 2);
    }
    if (pages[index] == null) {
      pages[index] = FREE_PAGE;
    } else if (at == pages[index].length) {
      pages[index] = Arrays.copyOf(pages[index], at * 2);
    }
  }

  /** The approximate heap size. */
  long bytes() {
    return (long) capacity() * WORDS * Long.BYTES + longKeys.bytes();
  }

  /** The number of slots that have memory. */
  int capacity() {
    int slots = 0;
    for (long[] page : pages) {
      slots += page == null || page == FREE_PAGE ? 0 : page.length / WORDS;
    }
    return slots;
  }

  /** Whether the key of a slot is {@code bytes[offset, offset + length)}. */
  public boolean matches(int slot, byte[] bytes, int offset, int length) {
    long[] page = pages[slot >>> PAGE_BITS];
    int at = (slot & PAGE_MASK) * WORDS;
    if (page[at] != word(bytes, offset, length, 0)) {
      return false;
    }
    return length <= MAX_SHORT
        ? page[at + 1] == word(bytes, offset, length, 1)
            && page[at + 2] == (word(bytes, offset, length, 2) | length)
        : page[at + 2] == LONG_KEY && longKeys.matches((int) page[at + 1], bytes, offset, length);
  }

  /** Compares two keys lexicographically as unsigned bytes. */
  public int compare(int slot, int other) {
    long[] page = pages[slot >>> PAGE_BITS];
    int at = (slot & PAGE_MASK) * WORDS;
    long[] otherPage = pages[other >>> PAGE_BITS];
    int otherAt = (other & PAGE_MASK) * WORDS;
    if (page[at] != otherPage[otherAt]) {
      return Long.compareUnsigned(page[at], otherPage[otherAt]);
    }
    boolean isLong = page[at + 2] == LONG_KEY;
    boolean isOtherLong = otherPage[otherAt + 2] == LONG_KEY;
    if (isLong && isOtherLong) {
      return longKeys.compare((int) page[at + 1], (int) otherPage[otherAt + 1]);
    }
    if (isLong || isOtherLong) {
      return Arrays.compareUnsigned(get(slot), get(other));
    }
    // No key contains a zero byte, so the padding sorts the shorter key first.
    int byWord = Long.compareUnsigned(page[at + 1], otherPage[otherAt + 1]);
    return byWord != 0 ? byWord : Long.compareUnsigned(page[at + 2], otherPage[otherAt + 2]);
  }

  /** As {@link #compare(int, int)}, with any bytes. */
  public int compare(int slot, byte[] other) {
    long[] page = pages[slot >>> PAGE_BITS];
    int at = (slot & PAGE_MASK) * WORDS;
    // Only the first word of a long key is in its page.
    int words = page[at + 2] == LONG_KEY ? 1 : WORDS;
    for (int index = 0; index < words; index++) {
      long own = index < WORDS - 1 ? page[at + index] : page[at + index] & ~0xFFL;
      long others = word(other, 0, other.length, index);
      if (own != others) {
        return Long.compareUnsigned(own, others);
      }
    }
    return Arrays.compareUnsigned(get(slot), other);
  }

  /** The {@code index}-th 8 bytes of a slot's key, zero-padded. */
  public long wordOf(int slot, int index) {
    long[] page = pages[slot >>> PAGE_BITS];
    int at = (slot & PAGE_MASK) * WORDS;
    if (index == 0 || (index < WORDS && page[at + 2] != LONG_KEY)) {
      return index < WORDS - 1 ? page[at + index] : page[at + index] & ~0xFFL;
    }
    byte[] key = get(slot);
    return word(key, 0, key.length, index);
  }

  /**
   * The first 8 bytes of a key, zero-padded, as a number whose signed order is the unsigned order
   * of the bytes. Different prefixes decide the order of their keys; equal ones do not.
   */
  long prefix(int slot) {
    return pages[slot >>> PAGE_BITS][(slot & PAGE_MASK) * WORDS] ^ Long.MIN_VALUE;
  }

  public int length(int slot) {
    long[] page = pages[slot >>> PAGE_BITS];
    int at = (slot & PAGE_MASK) * WORDS;
    int length = (int) page[at + 2] & 0xFF;
    return length == LONG_KEY ? longKeys.length((int) page[at + 1]) : length;
  }

  /** A copy of the key of a slot. */
  public byte[] get(int slot) {
    long[] page = pages[slot >>> PAGE_BITS];
    int at = (slot & PAGE_MASK) * WORDS;
    int length = (int) page[at + 2] & 0xFF;
    if (length == LONG_KEY) {
      return longKeys.get((int) page[at + 1]);
    }
    byte[] key = new byte[length];
    copyShort(page, at, length, key, 0);
    return key;
  }

  /**
   * Copies a key into an array, and returns its length.
   *
   * @param to must have room for the longest key at {@code offset}
   */
  public int copy(int slot, byte[] to, int offset) {
    long[] page = pages[slot >>> PAGE_BITS];
    int at = (slot & PAGE_MASK) * WORDS;
    int length = (int) page[at + 2] & 0xFF;
    if (length == LONG_KEY) {
      byte[] key = longKeys.get((int) page[at + 1]);
      System.arraycopy(key, 0, to, offset, key.length);
      return key.length;
    }
    copyShort(page, at, length, to, offset);
    return length;
  }

  private static void copyShort(long[] page, int at, int length, byte[] to, int offset) {
    int inWords = length & -Long.BYTES;
    for (int i = 0; i < inWords; i += Long.BYTES) {
      WORD.set(to, offset + i, page[at + i / Long.BYTES]);
    }
    for (int i = inWords; i < length; i++) {
      to[offset + i] =
          (byte) (page[at + i / Long.BYTES] >>> (Long.BYTES - 1 - i % Long.BYTES) * Byte.SIZE);
    }
  }

  /** The {@code index}-th 8 bytes of a key, zero-padded. */
  private static long word(byte[] bytes, int offset, int length, int index) {
    int left = length - index * Long.BYTES;
    int start = offset + index * Long.BYTES;
    if (left >= Long.BYTES) {
      return (long) WORD.get(bytes, start);
    }
    if (left <= 0) {
      return 0;
    }
    if (start + Long.BYTES <= bytes.length) {
      int surplusBits = (Long.BYTES - left) * Byte.SIZE;
      return (long) WORD.get(bytes, start) >>> surplusBits << surplusBits;
    }
    long word = 0;
    for (int i = 0; i < left; i++) {
      word |= (bytes[start + i] & 0xFFL) << (Long.BYTES - 1 - i) * Byte.SIZE;
    }
    return word;
  }
}
