package org.tallyring.files;

import com.google.common.collect.ImmutableList;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;

/**
 * A summary of the rows that an import counts, by which a later import recognizes them in another
 * file. {@link FileSurvey} computes it.
 *
 * @param sum the sum of the hashes of all rows, which does not depend on their order
 * @param tailSum the same without the first row; 0 if too few rows remain to identify a file
 * @param stride if a sample stands for several consecutive rows, the number of rows from one to the
 *     next; 0 if each is a single row
 * @param samples evenly spaced rows, then the earliest and the latest. The high half of each is its
 *     event time in seconds, or 0 if it has none. The low half is a hash
 */
record RowSketch(long sum, long tailSum, int stride, List<Long> samples) {

  static final RowSketch NONE = new RowSketch(0, 0, 0, List.of());

  private static final int FIXED_BYTES = 2 * Long.BYTES + Integer.BYTES;

  static RowSketch parse(String text) {
    ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
    if (bytes.remaining() < FIXED_BYTES) {
      return NONE;
    }
    long sum = bytes.getLong();
    long tailSum = bytes.getLong();
    int stride = bytes.getInt();
    ImmutableList.Builder<Long> samples = ImmutableList.builder();
    while (bytes.remaining() >= Long.BYTES) {
      samples.add(bytes.getLong());
    }
    return new RowSketch(sum, tailSum, stride, samples.build());
  }

  String text() {
    if (equals(NONE)) {
      return "";
    }
    ByteBuffer bytes = ByteBuffer.allocate(FIXED_BYTES + samples.size() * Long.BYTES);
    bytes.putLong(sum).putLong(tailSum).putInt(stride);
    samples.forEach(bytes::putLong);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
  }
}
