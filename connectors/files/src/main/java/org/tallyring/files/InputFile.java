package org.tallyring.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Utf8;
import com.google.common.hash.Hashing;
import com.google.common.io.ByteStreams;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.FileInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.content.Content;
import org.tallyring.files.content.Decompression;
import org.tallyring.files.follow.RotatedFiles;
import org.tallyring.proto.internal.v1.ImportSegment;

/**
 * An input file, or standard input. Compression is detected from the first bytes, not from the
 * name.
 */
public final class InputFile {

  private static final String STDIN = "-";

  /** A file that is unmodified for this long is considered complete. */
  private static final Duration QUIET_PERIOD = Duration.ofSeconds(2);

  /** A segment stores no more of a path. */
  private static final int MAX_PATH_BYTES = 160;

  private final String name;
  private final @Nullable Path path;
  private final InputStream stdin;
  private final boolean followed;
  private LongConsumer progress = bytes -> {};

  private long end = Long.MAX_VALUE;

  /** The size when it was last opened. */
  private long openedSize;

  /** The content of a stream that was opened for inspection and cannot be reopened. */
  private @Nullable Content retained;

  private InputFile(String name, @Nullable Path path, InputStream stdin, boolean followed) {
    this.followed = followed;
    this.name = name;
    this.path = path;
    this.stdin = stdin;
  }

  /**
   * Resolves a file name. {@code -} means {@code stdin}.
   *
   * @throws ConnectorException if the file is not readable
   */
  public static InputFile of(String name, InputStream stdin) {
    if (name.equals(STDIN)) {
      return new InputFile(name, null, stdin, false);
    }
    try {
      Path path = Path.of(name);
      if (Files.isDirectory(path)) {
        throw ConnectorException.failed("cannot read " + name + ": it is a directory");
      }
      if (!Files.exists(path)) {
        throw ConnectorException.failed("cannot read " + name + ": no such file");
      }
      if (!Files.isReadable(path)) {
        throw ConnectorException.failed("cannot read " + name + ": permission denied");
      }
      return new InputFile(name, path, stdin, false);
    } catch (InvalidPathException e) {
      throw ConnectorException.failed("cannot read " + name + ": " + e.getReason(), e);
    }
  }

  /** A file that is read while it grows; {@code name} is its path. */
  public static InputFile growing(String name, InputStream stream) {
    return new InputFile(name, null, stream, true);
  }

  /** The first decompressed bytes. */
  byte[] head() {
    try (Content content = content(bytes -> {})) {
      return content.head();
    } catch (IOException e) {
      throw ConnectorException.failed("cannot read " + name + ": " + e.getMessage(), e);
    }
  }

  /** The name as the user gave it. */
  public String name() {
    return name;
  }

  /** Whether it can be opened more than once. */
  public boolean isRegular() {
    return path != null && Files.isRegularFile(path);
  }

  /** A segment that has only the fields about the path of a regular file. */
  ImportSegment location() throws IOException {
    if (path == null || !isRegular()) {
      return ImportSegment.getDefaultInstance();
    }
    String real = path.toRealPath().toString();
    String shown = real;
    while (Utf8.encodedLength(shown) > MAX_PATH_BYTES) {
      shown = shown.substring(shown.offsetByCodePoints(0, 1));
    }
    BasicFileAttributes attributes = Files.readAttributes(path, BasicFileAttributes.class);
    return ImportSegment.newBuilder()
        .setPath(shown)
        .setPathHash(
            Hashing.sha256().hashString(RotatedFiles.withoutSuffixes(real), UTF_8).asLong())
        .setModifiedMillis(attributes.lastModifiedTime().toMillis())
        .setFileKey(Objects.hashCode(attributes.fileKey()))
        .build();
  }

  /** Reads only the bytes that an uncompressed file had earlier. */
  void endAt(long length) {
    end = length;
  }

  boolean isFollowed() {
    return followed;
  }

  /**
   * Whether it is followed, or has grown since it was opened. For a file that was just modified,
   * this waits until the quiet period is over.
   */
  boolean isBeingWritten() {
    if (path == null || !isRegular() || end < Long.MAX_VALUE) {
      return followed;
    }
    try {
      Duration age = Duration.between(Files.getLastModifiedTime(path).toInstant(), Instant.now());
      if (size() == openedSize && age.compareTo(QUIET_PERIOD) < 0) {
        Thread.sleep(QUIET_PERIOD.toMillis() - Math.max(0, age.toMillis()));
      }
      return size() != openedSize;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return true;
    } catch (IOException rotated) {
      return true;
    }
  }

  /**
   * Reads an inspected file from its start, and leaves a stream intact for the import.
   *
   * @return null if a followed file was rotated since it was opened
   */
  @Nullable InputStream readAhead() throws IOException {
    if (isRegular()) {
      return open();
    }
    Content content = Objects.requireNonNull(retained);
    if (!followed) {
      return content.spooled();
    }
    try {
      InputStream reopened = new BufferedInputStream(Files.newInputStream(Path.of(name)));
      reopened.mark(Content.HEAD_BYTES);
      if (Arrays.equals(reopened.readNBytes(content.head().length), content.head())) {
        reopened.reset();
        return reopened;
      }
      reopened.close();
      return null;
    } catch (NoSuchFileException rotated) {
      return null;
    }
  }

  /** Reads the complete lines in the head of an inspected stream. */
  InputStream openHead() throws IOException {
    return new ByteArrayInputStream(FileFormatDetector.head(Objects.requireNonNull(retained)));
  }

  /** The size on disk in bytes; 0 if it is unknown. */
  public long size() throws IOException {
    return path != null && isRegular() ? Files.size(path) : 0;
  }

  /**
   * Opens the decompressed content.
   *
   * @param listener receives the total of raw bytes read, after each read
   */
  Content content(LongConsumer listener) throws IOException {
    progress = listener;
    Content inspected = retained;
    if (inspected != null) {
      retained = null;
      return inspected;
    }
    openedSize = size();
    InputStream raw = raw();
    try {
      boolean regular = isRegular();
      return Decompression.of(
          new CountingInputStream(raw, bytes -> progress.accept(bytes)),
          regular ? path : null,
          !regular);
    } catch (IOException e) {
      raw.close();
      throw e;
    }
  }

  private InputStream raw() throws IOException {
    if (path == null) {
      return stdin;
    }
    // The stream from Files.newInputStream does not support available() on a pipe.
    return isRegular()
        ? ByteStreams.limit(Files.newInputStream(path), end)
        : new FileInputStream(path.toFile());
  }

  /**
   * Ends an inspection. Closes a regular file, and retains a stream for the next {@link #content}
   * call.
   */
  void endInspection(Content content) throws IOException {
    if (isRegular()) {
      content.close();
    } else {
      retained = content;
    }
  }

  /** Opens the decompressed bytes, reporting progress as {@link #content} does. */
  InputStream open(LongConsumer listener) throws IOException {
    return content(listener).in();
  }

  /** Opens the decompressed bytes. */
  public InputStream open() throws IOException {
    return open(bytes -> {});
  }

  private static final class CountingInputStream extends FilterInputStream {
    private final LongConsumer progress;
    private long total;

    CountingInputStream(InputStream in, LongConsumer progress) {
      super(in);
      this.progress = progress;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      int read = super.read(bytes, offset, length);
      if (read > 0) {
        total += read;
        progress.accept(total);
      }
      return read;
    }
  }
}
