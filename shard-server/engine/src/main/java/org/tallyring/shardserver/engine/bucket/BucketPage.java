package org.tallyring.shardserver.engine.bucket;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.deduplication.Varints;

/**
 * Consecutive buckets of one level in serialized form. Immutable, and part of the storage format.
 *
 * <p>Each bucket is its number of counts, the length of its contents, and the contents. Between two
 * buckets lies the difference of their starts. So pages are split and joined without decoding any
 * counts.
 */
final class BucketPage {

  private static final long MINUTE_MILLIS = 60_000;

  /** The starts of the first and the last bucket. */
  final long first;

  final long last;
  final long entries;

  /** The array that contains the page; null if the metric's archive does. */
  final byte @Nullable [] inline;

  final int offset;
  final int length;

  BucketPage(
      long first, long last, long entries, byte @Nullable [] inline, int offset, int length) {
    this.first = first;
    this.last = last;
    this.entries = entries;
    this.inline = inline;
    this.offset = offset;
    this.length = length;
  }

  /** Returns the buckets that start before a time, and the others. Both must exist. */
  List<BucketPage> split(byte[] source, long atMillis) {
    ByteBuffer in = ByteBuffer.wrap(source, offset, length);
    long start = first;
    long entriesBefore = 0;
    while (true) {
      entriesBefore += Varints.get(in);
      int contents = (int) Varints.get(in);
      int end = in.position() + contents;
      long next = start + getGap(in.position(end));
      if (next >= atMillis) {
        return List.of(
            new BucketPage(first, start, entriesBefore, inline, offset, end - offset),
            new BucketPage(
                next, last, entries - entriesBefore, inline, in.position(), in.remaining()));
      }
      start = next;
    }
  }

  /** The contents of a bucket, at their position in the source; null if there is none. */
  @Nullable ByteBuffer find(byte[] source, long startMillis) {
    ByteBuffer in = ByteBuffer.wrap(source, offset, length);
    for (long start = first; start <= startMillis && startMillis <= last; start += getGap(in)) {
      long unusedEntries = Varints.get(in);
      int end = (int) Varints.get(in) + in.position();
      if (start == startMillis) {
        return in.limit(end);
      }
      in.position(end);
    }
    return null;
  }

  /** Visits the contents and the start of each bucket. */
  void forEach(byte[] source, ObjLongConsumer<ByteBuffer> visitor) {
    ByteBuffer in = ByteBuffer.wrap(source, offset, length);
    for (long start = first; ; start += getGap(in)) {
      long unusedEntries = Varints.get(in);
      int contents = (int) Varints.get(in);
      visitor.accept(in.slice(in.position(), contents), start);
      if (!in.position(in.position() + contents).hasRemaining()) {
        return;
      }
    }
  }

  /** A gap is in minutes, or in milliseconds if its lowest bit is set. */
  private static long getGap(ByteBuffer in) {
    long gap = Varints.get(in);
    return (gap >>> 1) * ((gap & 1) == 0 ? MINUTE_MILLIS : 1);
  }

  /** Joins buckets and pages, in time order. */
  static final class Builder {
    private final PageBuffer bytes = new PageBuffer();
    private long first;
    private long last;
    private long entries;

    void add(long start, long counts, PageBuffer contents) {
      begin(start, start, counts);
      bytes.put(counts).putDelimited(contents);
    }

    void add(BucketPage page, byte[] source) {
      begin(page.first, page.last, page.entries);
      bytes.putBytes(source, page.offset, page.length);
    }

    private void begin(long from, long to, long counts) {
      if (bytes.size() == 0) {
        first = from;
        entries = 0;
      } else {
        long gap = from - last;
        bytes.put(gap % MINUTE_MILLIS == 0 ? (gap / MINUTE_MILLIS) << 1 : (gap << 1) | 1);
      }
      last = to;
      entries += counts;
    }

    /** Whether a key of a map lies between the last bucket and a later start. */
    boolean isInterrupted(NavigableMap<Long, ?> others, long start) {
      Long before = others.lowerKey(start);
      return before != null && before > last;
    }

    /** Emits the page unless it is empty, and starts another. */
    void end(Consumer<BucketPage> pages) {
      if (bytes.size() > 0) {
        pages.accept(new BucketPage(first, last, entries, bytes.toByteArray(), 0, bytes.size()));
        bytes.clear();
      }
    }
  }
}
