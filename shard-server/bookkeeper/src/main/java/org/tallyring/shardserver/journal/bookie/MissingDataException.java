package org.tallyring.shardserver.journal.bookie;

/**
 * The cluster knows a bookie, but its directory lacks its data. Usually a volume is not mounted.
 */
public final class MissingDataException extends IllegalStateException {

  private static final long serialVersionUID = 1;

  MissingDataException(String message) {
    super(message);
  }
}
