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
 * Streams a growing file, like {@code tail -f}. The stream ends when the file was rotated and is
 * fully read, when it was truncated, or when the caller stops it. Not thread-safe.
 */
public final class FollowedFile extends InputStream {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /**
   * A server keeps writing to a renamed file until it is signaled to reopen its log. A replaced
   * file is therefore read until it has been idle this long.
   */
  private static final long IDLE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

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
   * Opens a file, waiting until it exists.
   *
   * @param stopped whether to stop reading
   * @param rotated whether earlier files of the log have changed, which ends an idle stream
   * @return null if stopped before the file exists
   */
  public static @Nullable FollowedFile open(
      Path path, BooleanSupplier stopped, BooleanSupplier rotated) throws IOException {
    while (!stopped.getAsBoolean()) {
      try {
        return new FollowedFile(
            path, stopped, rotated, FileChannel.open(path, StandardOpenOption.READ));
      } catch (NoSuchFileException notCreatedYet) {
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
    return null;
  }

  /**
   * The file key (the inode), which distinguishes files of the same name; null if the file is
   * missing.
   */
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
    long startedAt = System.nanoTime();
    while (true) {
      // Checked before the read, so that bytes written before the replacement are not missed.
      Object currentIdentity = identityOf(path);
      boolean replaced = currentIdentity != null && !Objects.equals(currentIdentity, identity);
      long position = channel.position();
      int read = channel.read(into);
      // After the read: a file that was truncated and has grown again gives unrelated bytes.
      if (!matchesAt(tail, position - tail.length)) {
        return -1;
      }
      if (read > 0) {
        updateHeadAndTail(bytes, offset, read);
        return read;
      }
      boolean idle = System.nanoTime() - startedAt >= IDLE_TIMEOUT_NANOS;
      if ((idle && (replaced || rotated.getAsBoolean())) || stopped.getAsBoolean()) {
        return -1;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  private boolean matchesAt(byte[] expected, long position) throws IOException {
    ByteBuffer found = ByteBuffer.allocate(expected.length);
    while (found.hasRemaining()) {
      if (channel.read(found, position + found.position()) < 0) {
        return false;
      }
    }
    return Arrays.equals(found.array(), expected);
  }

  private void updateHeadAndTail(byte[] bytes, int offset, int length) {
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
