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

  private final Path path;
  private final BooleanSupplier stopped;
  private final FileChannel channel;
  private final @Nullable Object identity;
  private byte[] head = {};

  private FollowedFile(Path path, BooleanSupplier stopped, FileChannel channel) throws IOException {
    this.path = path;
    this.stopped = stopped;
    this.channel = channel;
    identity = identityOf(path);
  }

  /**
   * Opens a file, once it is there.
   *
   * @param stopped whether nobody wants more
   * @return null if that is so before there is a file
   */
  public static @Nullable FollowedFile open(Path path, BooleanSupplier stopped) throws IOException {
    while (!stopped.getAsBoolean()) {
      try {
        return new FollowedFile(path, stopped, FileChannel.open(path, StandardOpenOption.READ));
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
    ByteBuffer into = ByteBuffer.wrap(bytes, offset, length);
    long begunAt = System.nanoTime();
    while (true) {
      // Looked at before the end is: what was written before the file was replaced is read still.
      Object present = identityOf(path);
      boolean replaced = present != null && !Objects.equals(present, identity);
      int read = channel.read(into);
      if (read > 0) {
        return read;
      }
      boolean silent = System.nanoTime() - begunAt >= SILENCE_NANOS;
      if ((replaced && silent) || channel.size() < channel.position() || stopped.getAsBoolean()) {
        return -1;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  /** What it began with when it was closed, whatever its name was then. */
  public byte[] head() {
    return head.clone();
  }

  @Override
  public int available() throws IOException {
    return (int) Math.min(Integer.MAX_VALUE, Math.max(0, channel.size() - channel.position()));
  }

  @Override
  public void close() throws IOException {
    if (channel.isOpen()) {
      ByteBuffer beginning = ByteBuffer.allocate(Content.HEAD_BYTES);
      while (beginning.hasRemaining() && channel.read(beginning, beginning.position()) > 0) {
        // It gives what it has.
      }
      head = Arrays.copyOf(beginning.array(), beginning.position());
      channel.close();
    }
  }
}
