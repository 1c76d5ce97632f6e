package org.tallyring.shardserver.journal;

import org.jspecify.annotations.Nullable;

/** The journal is not writable by this owner any more: another one fenced it, or a write failed. */
public final class JournalLostException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final boolean fenced;

  private JournalLostException(String message, @Nullable Throwable cause, boolean fenced) {
    super(message, cause);
    this.fenced = fenced;
  }

  public JournalLostException(String message) {
    this(message, null, false);
  }

  public JournalLostException(String message, Throwable cause) {
    this(message, cause, false);
  }

  /** Creates the exception for a journal fenced by another epoch or by re-replication. */
  public static JournalLostException fenced(String message, @Nullable Throwable cause) {
    return new JournalLostException(message, cause, true);
  }

  /** Whether the first {@code JournalLostException} in the cause chain reports fencing. */
  public static boolean isFenced(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof JournalLostException lost) {
        return lost.isFenced();
      }
    }
    return false;
  }

  /** Whether the journal was fenced; otherwise a write failed. */
  public boolean isFenced() {
    return fenced;
  }
}
