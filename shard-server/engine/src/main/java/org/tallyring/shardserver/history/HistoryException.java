package org.tallyring.shardserver.history;

import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** A history file could not be read or written. A retry may succeed. */
public final class HistoryException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final @Nullable Long unreadableFile;

  public HistoryException(String message) {
    this(message, null, null);
  }

  public HistoryException(String message, Throwable cause) {
    this(message + ": " + cause, cause, null);
  }

  private HistoryException(
      String message, @Nullable Throwable cause, @Nullable Long unreadableFile) {
    super(message, cause);
    this.unreadableFile = unreadableFile;
  }

  /** A failure to read one file. */
  public static HistoryException unreadable(long file, Throwable cause) {
    return new HistoryException("history file " + file + " cannot be read: " + cause, cause, file);
  }

  /** The same failure for a reader that knows only the blob. The message still names the file. */
  HistoryException inBlob(long id) {
    return new HistoryException(String.valueOf(getMessage()), this, id);
  }

  /** The file that could not be read; empty if a write failed. */
  public OptionalLong unreadableFile() {
    return unreadableFile == null ? OptionalLong.empty() : OptionalLong.of(unreadableFile);
  }
}
