package org.tallyring.proto.recording;

/**
 * The source parts of imported files, of which a namespace retains only the latest. Their names
 * sort by age. Applying a journal depends on these values.
 */
public final class ImportParts {

  /** Starts the name of such a part. */
  public static final String PREFIX = "tally-import~";

  /** A range retains at least this many. */
  public static final int RETAINED = 9_000;

  /** A range that has more expires the oldest ones. */
  public static final int MAX = 9_500;

  private ImportParts() {}
}
