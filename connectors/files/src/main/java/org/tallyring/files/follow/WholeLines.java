package org.tallyring.files.follow;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/**
 * The lines of a log that are finished. Somebody may still be writing the last one, which is then
 * read next time. Not thread-safe.
 */
public final class WholeLines extends FilterInputStream {

  private byte[] buffer = new byte[1 << 16];

  /** {@code buffer[next, ready)} are whole lines; {@code buffer[ready, limit)} is not one yet. */
  private int next;

  private int ready;
  private int limit;

  /** The lines of a stream that has a line feed at the end of each. */
  public WholeLines(InputStream in) {
    super(in);
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    while (next == ready) {
      if (!fill()) {
        return -1;
      }
    }
    int count = Math.min(length, ready - next);
    System.arraycopy(buffer, next, bytes, offset, count);
    next += count;
    return count;
  }

  /** Reads on behind what is no line yet; false at the end. */
  private boolean fill() throws IOException {
    System.arraycopy(buffer, ready, buffer, 0, limit - ready);
    limit -= ready;
    next = 0;
    ready = 0;
    if (limit == buffer.length) {
      buffer = Arrays.copyOf(buffer, 2 * limit);
    }
    int read = in.read(buffer, limit, buffer.length - limit);
    if (read < 0) {
      return false;
    }
    limit += read;
    for (int end = limit; end > limit - read; end--) {
      if (buffer[end - 1] == '\n') {
        ready = end;
        break;
      }
    }
    return true;
  }

  @Override
  public int available() throws IOException {
    return ready - next;
  }

  @Override
  public boolean markSupported() {
    return false;
  }
}
