package org.tallyring.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.name.NameRules;

/** Validates arguments before they are sent, with the same reasons and messages as the servers. */
final class Arguments {

  private Arguments() {}

  /**
   * Throws a {@link TallyringException} if there is a violation.
   *
   * @param violation the error message; null if the argument is valid
   */
  static void reject(ErrorReason reason, @Nullable String violation) {
    if (violation != null) {
      throw TallyringException.definite(reason, violation);
    }
  }

  /** Runs a parser, and reports malformed input as BAD_PARAMETER. */
  static <S, T> T read(Function<S, T> parser, S text) {
    try {
      return parser.apply(text);
    } catch (IllegalArgumentException malformed) {
      throw TallyringException.definite(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          String.valueOf(malformed.getMessage()),
          malformed);
    }
  }

  static void checkMetric(String metric) {
    reject(ErrorReason.ERROR_REASON_BAD_NAME, NameRules.violation("metric", metric));
  }

  static void checkK(int k) {
    if (k < 1 || k > TallyringClient.MAX_K) {
      reject(
          ErrorReason.ERROR_REASON_BAD_K,
          "k: " + k + " (expected: 1.." + TallyringClient.MAX_K + ")");
    }
  }

  /** Validates a key and encodes it as UTF-8. */
  static ByteString key(String key) {
    byte[] bytes = Increment.utf8(key);
    reject(ErrorReason.ERROR_REASON_BAD_KEY, KeyRules.violation(bytes, 0, bytes.length));
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  static void requirePositive(String name, Duration duration) {
    if (duration.isNegative() || duration.isZero()) {
      reject(
          ErrorReason.ERROR_REASON_BAD_PARAMETER, name + ": " + duration + " (expected: positive)");
    }
  }

  static void requireNotNegative(String name, Duration duration) {
    if (duration.isNegative()) {
      reject(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          name + ": " + duration + " (expected: zero or positive)");
    }
  }
}
