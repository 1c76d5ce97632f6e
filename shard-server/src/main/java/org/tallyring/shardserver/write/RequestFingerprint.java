package org.tallyring.shardserver.write;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.TreeMap;
import org.tallyring.proto.v1.Increment;

/**
 * Hashes the increments of a request, to tell a retry from a reused request id. Ranges store the
 * hash, so it must not change between releases.
 */
final class RequestFingerprint {

  private RequestFingerprint() {}

  /** Never 0. Serialized bytes would not do, because the order of labels in them is arbitrary. */
  static long of(List<Increment> increments) {
    HashStream64 hash = Hashing.xxh3_64().hashStream();
    for (Increment increment : increments) {
      hash.putByteArray(increment.getKey().toByteArray())
          .putString(increment.getMetric())
          .putLong(increment.hasDelta() ? increment.getDelta() : 1)
          .putBoolean(increment.hasEventTimeMillis())
          .putLong(increment.getEventTimeMillis())
          .putByteArray(increment.getEventId().toByteArray())
          .putByteArray(increment.getUser().toByteArray())
          .putInt(increment.getLabelsCount());
      if (!increment.getDecimalDelta().isEmpty()) {
        hash.putString(increment.getDecimalDelta());
      }
      if (increment.hasSampleWeight()) {
        hash.putDouble(increment.getSampleWeight());
      }
      if (increment.hasLimited() || increment.hasValue()) {
        hash.putByteArray(increment.getLimited().toByteArray())
            .putByteArray(increment.getValue().toByteArray());
      }
      new TreeMap<>(increment.getAmountsMap())
          .forEach((metric, amount) -> hash.putString(metric).putByteArray(amount.toByteArray()));
      new TreeMap<>(increment.getLabelsMap())
          .forEach((label, value) -> hash.putString(asSent(label)).putString(asSent(value)));
    }
    return hash.getAsLong() | 1;
  }

  /** Replaces unpaired surrogates as protobuf does, because a direct call is not serialized. */
  private static String asSent(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
  }
}
