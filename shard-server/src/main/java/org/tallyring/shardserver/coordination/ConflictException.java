package org.tallyring.shardserver.coordination;

/** A compare-and-set failed on a version mismatch. The caller should read again and retry. */
public final class ConflictException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public ConflictException(String message) {
    super(message);
  }
}
