package org.tallyring.storage;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;

/**
 * Files under a directory or an S3 prefix, named by relative paths with slashes. A write is atomic
 * and durable. Only {@link #read} and {@link #write} may be called concurrently.
 */
public interface ObjectStore extends AutoCloseable {

  /** Whether a request is a local file operation, and not a network round trip. */
  boolean isLocal();

  /** The path or URL of a file, for messages; that of the store for an empty name. */
  String describe(String name);

  /**
   * Excludes other writers until the store is closed. Call it before the first change.
   *
   * <p>In S3, a stalled request can still take effect after the lock has expired or was released.
   *
   * @throws LockedException if another process writes to the store
   */
  void lock() throws IOException;

  /**
   * Lists the files in a directory and below it, with their sizes.
   *
   * @param directory empty, or a name that ends with a slash
   */
  NavigableMap<String, Long> list(String directory) throws IOException;

  /**
   * The files in a directory that are listed, but must be restored from a tier such as Glacier to
   * be read.
   */
  default Set<String> listArchived(String directory) throws IOException {
    return Set.of();
  }

  /** Reads a file; empty if it does not exist. */
  Optional<byte[]> read(String name) throws IOException;

  /** Reads the last bytes of a file, or all of a shorter one. */
  byte[] readEnd(String name, int bytes) throws IOException;

  /** Returns a local file with the same content, which is valid until the next call. */
  Path localCopy(String name) throws IOException;

  /** The local file in which to prepare the content for {@link #commit}. */
  Path scratchFile() throws IOException;

  /** Creates or replaces a file with the content of {@link #scratchFile}. */
  void commit(String name) throws IOException;

  /** Creates or replaces a file. Leaves {@link #scratchFile} as it is. */
  void write(String name, byte[] content) throws IOException;

  /**
   * Creates a file. Unlike {@link #write}, a stalled request cannot replace that of the next
   * writer.
   *
   * @throws IOException also if the file exists, unless it may be from an earlier attempt of this
   *     call
   */
  default void create(String name, byte[] content) throws IOException {
    if (read(name).isPresent()) {
      throw new FileAlreadyExistsException(describe(name));
    }
    write(name, content);
  }

  /** Deletes a file if it exists. */
  void delete(String name) throws IOException;

  @Override
  void close() throws IOException;

  /** Another process writes to the store. */
  final class LockedException extends IOException {

    private static final long serialVersionUID = 1L;

    LockedException(String store) {
      super(store + " is locked by another process");
    }
  }
}
