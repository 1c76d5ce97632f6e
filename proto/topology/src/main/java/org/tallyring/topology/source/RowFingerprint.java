package org.tallyring.topology.source;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.util.Map;
import org.tallyring.topology.name.LabelRules;

/**
 * Hashes all fields that determine what a source row counts. Ranges store the sum over their
 * counted rows, so this is part of the storage format.
 */
public final class RowFingerprint {

  private static final Hasher64 HASH = Hashing.xxh3_64();

  private RowFingerprint() {}

  /** The hash of a key. */
  public static long ofKey(byte[] bytes, int offset, int length) {
    return HASH.hashBytesToLong(bytes, offset, length);
  }

  /** The hash of the values of labels. A label without a value is the same as an absent one. */
  public static long ofLabels(Map<String, String> labels) {
    long sum = 0;
    for (Map.Entry<String, String> label : labels.entrySet()) {
      if (!LabelRules.isNone(label.getValue())) {
        sum += HASH.hashCharsToLong(label.getKey() + '=' + label.getValue());
      }
    }
    return sum;
  }

  /** The hash of an event id, which is empty for none. */
  public static long ofEventId(byte[] bytes, int offset, int length) {
    return length == 0 ? 0 : HASH.hashBytesToLong(bytes, offset, length);
  }

  /** The fingerprint of a row, from the hashes above. */
  public static long of(
      long position, long key, long delta, long timeMillis, long labels, long eventId) {
    return HASH.hashLongLongLongToLong(
        HASH.hashLongLongLongToLong(position, key, delta),
        timeMillis,
        HASH.hashLongLongToLong(labels, eventId));
  }
}
