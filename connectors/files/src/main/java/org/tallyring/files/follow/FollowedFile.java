package org.tallyring.files.follow;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.content.Content;

/**
 * A file that grows, as a stream that ends only when another file has taken its place and this one
 * is read to its end, when it was emptied, or when nobody wants more. Used by one thread.
 */
public final class FollowedFile extends InputStream {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /**
   * A server goes on writing to a file that was renamed until it is told to open the new one. So a
   * file that was replaced is read until nothing has come for so long.
   */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final int TAIL_BYTES = 4096;

  private final Path path;
  private final BooleanSupplier stopped;
  private final FileChannel channel;
  private final @Nullable Object identity;
  private final BooleanSupplier rotated;
  private byte[] head = {};

  /** The last bytes read, which end at the channel's position. */
  private byte[] tail = {};

  private FollowedFile(
      Path path, BooleanSupplier stopped, BooleanSupplier rotated, FileChannel channel)
      throws IOException {
    this.rotated = rotated;
    this.path = path;
    this.stopped = stopped;
    this.channel = channel;
    identity = identityOf(path);
  }

  /**
   * Opens a file, once it is there.
   *
   * @param stopped whether to stop reading
   * @param rotated whether earlier files of the log have changed, which ends an idle stream
   * @return null if that is so before there is a file
   */
  public static @Nullable FollowedFile open(
      Path path, BooleanSupplier stopped, BooleanSupplier rotated) throws IOException {
    while (!stopped.getAsBoolean()) {
      try {
        return new FollowedFile(
            path, stopped, rotated, FileChannel.open(path, StandardOpenOption.READ));
      } catch (NoSuchFileException notYet) {
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
    return null;
  }

  /** What tells a file from another of the same name; null if there is none. */
  private static @Nullable Object identityOf(Path path) throws IOException {
    try {
      return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
    } catch (NoSuchFileException gone) {
      return null;
    }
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
    ByteBuffer into = ByteBuffer.wrap(bytes, offset, length);
    long begunAt = System.nanoTime();
    while (true) {
      // Looked at before the end is: what was written before the file was replaced is read still.
      Object present = identityOf(path);
      boolean replaced = present != null && !Objects.equals(present, identity);
      long position = channel.position();
      int read = channel.read(into);
      // After the read: a file that was truncated and has grown again gives unrelated bytes.
      if (!stillHas(tail, position - tail.length)) {
        return -1;
      }
      if (read > 0) {
        remember(bytes, offset, read);
        return read;
      }
      boolean silent = System.nanoTime() - begunAt >= SILENCE_NANOS;
      if ((silent && (replaced || rotated.getAsBoolean())) || stopped.getAsBoolean()) {
        return -1;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  private boolean stillHas(byte[] expected, long position) throws IOException {
    ByteBuffer found = ByteBuffer.allocate(expected.length);
    while (found.hasRemaining()) {
      if (channel.read(found, position + found.position()) < 0) {
        return false;
      }
    }
    return Arrays.equals(found.array(), expected);
  }

  private void remember(byte[] bytes, int offset, int length) {
    int forHead = Math.min(length, Content.HEAD_BYTES - head.length);
    if (forHead > 0) {
      head = joined(head, head.length, bytes, offset, forHead);
    }
    int forTail = Math.min(length, TAIL_BYTES);
    tail =
        joined(
            tail,
            Math.min(tail.length, TAIL_BYTES - forTail),
            bytes,
            offset + length - forTail,
            forTail);
  }

  /** The last {@code kept} bytes of {@code before}, followed by a slice. */
  private static byte[] joined(byte[] before, int kept, byte[] bytes, int offset, int length) {
    return ByteBuffer.allocate(kept + length)
        .put(before, before.length - kept, kept)
        .put(bytes, offset, length)
        .array();
  }

  /** The first bytes that were read. */
  public byte[] head() {
    return head.clone();
  }

  @Override
  public int available() throws IOException {
    return (int) Math.min(Integer.MAX_VALUE, Math.max(0, channel.size() - channel.position()));
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
