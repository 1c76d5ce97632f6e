package org.tallyring.client.recording;

/**
 * The location in a source from which an increment was read.
 *
 * @param part the part of the source
 * @param position at least 0, and increasing within the part
 */
record SourceLocation(SourceSection part, long position) {

  /** Whether the range is known to have counted the increment already. */
  boolean isCountedIn(int range, String metric) {
    return part.isCounted(range, metric, position);
  }
}
