package org.tallyring.shardserver.engine.deduplication;

import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A sorted map from 16-byte ids to bytes, with about 2 bytes of overhead per record.
 *
 * <p>A page is an array of records: an id, the value's length as a varint, and the value. Pages are
 * never empty and never mutated, so a copy of the map shares them. A value is returned as the
 * remaining bytes of a buffer that wraps its page.
 */
final class RecordPages {

  private static final int ID_BYTES = 16;

  /** Each write copies a page. Only a page with a single record is larger. */
  private static final int PAGE_BYTES = 1024;

  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private final ArrayList<byte[]> pages = new ArrayList<>();

  RecordPages copy() {
    RecordPages copy = new RecordPages();
    copy.pages.addAll(pages);
    return copy;
  }

  /** The heap size of a record, with its share of the page's header. */
  static int bytesOf(int valueBytes) {
    return ID_BYTES + 2 + valueBytes;
  }

  int pageCount() {
    return pages.size();
  }

  @Nullable ByteBuffer get(ByteString id) {
    if (pages.isEmpty() || id.size() != ID_BYTES) {
      return null;
    }
    byte[] key = id.toByteArray();
    byte[] page = pages.get(pageOf(key));
    return valueIfEqual(page, seek(page, key), key);
  }

  /** Stores a value, and returns the one that it replaces. */
  @Nullable ByteBuffer put(ByteString id, ByteString value) {
    byte[] key = id.toByteArray();
    int index = pageOf(key);
    byte[] page = pages.isEmpty() ? new byte[0] : pages.get(index);
    int start = seek(page, key);
    ByteBuffer replaced = valueIfEqual(page, start, key);
    int rest = page.length - (replaced == null ? start : replaced.limit());
    ByteBuffer header = ByteBuffer.allocate(ID_BYTES + Varints.MAX_BYTES).put(key, 0, ID_BYTES);
    Varints.put(header, value.size());
    ByteBuffer out = ByteBuffer.allocate(start + header.position() + value.size() + rest);
    value.copyTo(out.put(page, 0, start).put(header.flip()));
    out.put(page, page.length - rest, rest);
    if (pages.isEmpty()) {
      pages.add(out.array());
    } else {
      pages.set(index, out.array());
      split(index);
    }
    return replaced;
  }

  private void split(int index) {
    byte[] page = pages.get(index);
    if (page.length <= PAGE_BYTES || end(page, 0) == page.length) {
      return;
    }
    // A restore appends in id order, and would otherwise leave every page half full.
    int target = index == pages.size() - 1 ? PAGE_BYTES : page.length / 2;
    int cut = end(page, 0);
    while (end(page, cut) <= target) {
      cut = end(page, cut);
    }
    pages.set(index, Arrays.copyOf(page, cut));
    pages.add(index + 1, Arrays.copyOfRange(page, cut, page.length));
    split(index + 1);
    split(index);
  }

  /**
   * Removes records from up to {@code count} pages, and merges small neighbours. Tests each value
   * once.
   *
   * @return the index of the page after them
   */
  int removeIf(int firstPage, int count, Predicate<ByteBuffer> condition) {
    List<byte[]> visited = pages.subList(firstPage, Math.min(pages.size(), firstPage + count));
    List<byte[]> remaining = new ArrayList<>();
    for (byte[] page : visited) {
      ByteBuffer out = ByteBuffer.allocate(page.length);
      for (int start = 0; start < page.length; start = end(page, start)) {
        if (!condition.test(value(page, start))) {
          out.put(page, start, end(page, start) - start);
        }
      }
      int length = out.position();
      int last = remaining.size() - 1;
      if (length > 0 && last >= 0 && remaining.get(last).length + length <= PAGE_BYTES) {
        ByteBuffer merged = ByteBuffer.allocate(remaining.get(last).length + length);
        remaining.set(last, merged.put(remaining.get(last)).put(out.flip()).array());
      } else if (length > 0) {
        remaining.add(length == page.length ? page : Arrays.copyOf(out.array(), length));
      }
    }
    visited.clear();
    visited.addAll(remaining);
    int next = firstPage + remaining.size();
    if (next == pages.size()) {
      pages.trimToSize();
    }
    return next;
  }

  /** Decodes all records, in id order. */
  <T> Iterator<T> iterator(BiFunction<ByteString, ByteBuffer, T> decoder) {
    return Iterators.concat(
        Iterators.transform(
            pages.iterator(),
            page -> {
              List<T> records = new ArrayList<>();
              for (int start = 0; start < page.length; start = end(page, start)) {
                records.add(
                    decoder.apply(ByteString.copyFrom(page, start, ID_BYTES), value(page, start)));
              }
              return records.iterator();
            }));
  }

  /** The last page that does not start after the key, or else the first. */
  private int pageOf(byte[] key) {
    int low = 0;
    int high = pages.size() - 1;
    // Probes the last page first, for a restore.
    for (int probe = high; low < high; probe = (low + high + 1) >>> 1) {
      if (compare(pages.get(probe), 0, key) <= 0) {
        low = probe;
      } else {
        high = probe - 1;
      }
    }
    return low;
  }

  /** The offset of the first record that is not before the key, or the page's length. */
  private static int seek(byte[] page, byte[] key) {
    int start = 0;
    while (start < page.length && compare(page, start, key) < 0) {
      start = end(page, start);
    }
    return start;
  }

  private static int compare(byte[] page, int start, byte[] key) {
    // The first bytes nearly always differ, and comparing arrays has a high fixed cost.
    int order = Long.compareUnsigned((long) LONGS.get(page, start), (long) LONGS.get(key, 0));
    return order != 0
        ? order
        : Arrays.compareUnsigned(page, start, start + ID_BYTES, key, 0, ID_BYTES);
  }

  private static @Nullable ByteBuffer valueIfEqual(byte[] page, int start, byte[] key) {
    return start < page.length && compare(page, start, key) == 0 ? value(page, start) : null;
  }

  private static ByteBuffer value(byte[] page, int start) {
    ByteBuffer in = ByteBuffer.wrap(page).position(start + ID_BYTES);
    return in.limit((int) Varints.get(in) + in.position());
  }

  private static int end(byte[] page, int start) {
    byte length = page[start + ID_BYTES];
    return length >= 0 ? start + ID_BYTES + 1 + length : value(page, start).limit();
  }
}
