package org.tallyring.client;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.recording.Row;
import org.tallyring.proto.time.EpochUnits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.topology.name.EventIdRules;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.window.WindowLevel;

/** Validates increments, with the reasons and messages of the servers. Thread-safe. */
final class IncrementValidator {

  private final Consumer<ErrorReason> onRejection;
  private final LabelValidator labels = new LabelValidator();

  /** The last metric name that passed validation. The data race is benign: every value is valid. */
  private String validMetric = "";

  /**
   * @param onRejection receives the reason of each invalid increment
   */
  IncrementValidator(Consumer<ErrorReason> onRejection) {
    this.onRejection = onRejection;
  }

  Row checked(String metric, String key) {
    try {
      byte[] bytes = Increment.utf8(key);
      check(metric, bytes);
      return Row.of(metric, bytes);
    } catch (TallyringException rejected) {
      onRejection.accept(rejected.reason());
      throw rejected;
    }
  }

  Row checked(Increment increment) {
    return checked(increment, /* hasQuota= */ false);
  }

  /** With a quota, the delta may be 0. */
  Row checked(Increment increment, boolean hasQuota) {
    try {
      return toRow(increment, hasQuota);
    } catch (TallyringException rejected) {
      onRejection.accept(rejected.reason());
      throw rejected;
    }
  }

  private Row toRow(Increment increment, boolean hasQuota) {
    check(increment.metric(), increment.sharedKey());
    if (!increment.amounts().isEmpty()) {
      increment.amounts().keySet().forEach(Arguments::checkMetric);
    }
    byte[] user = increment.sharedUser();
    if (user.length > 0) {
      Arguments.reject(
          ErrorReason.ERROR_REASON_BAD_USER, KeyRules.violation("user", user, 0, user.length));
    }
    checkEventId(increment.sharedEventId());
    if (increment.isZero() && !hasQuota) {
      Arguments.reject(ErrorReason.ERROR_REASON_BAD_DELTA, "delta: 0 (expected: any other number)");
    }
    if (increment.isTimed()) {
      long time = increment.sharedTime();
      if (time < WindowLevel.MIN_TIME_MILLIS || time >= WindowLevel.MAX_TIME_MILLIS) {
        String unit = EpochUnits.mistaken(time);
        Arguments.reject(
            ErrorReason.ERROR_REASON_BAD_EVENT_TIME,
            "event_time_millis: "
                + time
                + (unit == null ? "" : " " + unit)
                + " (expected: in the years 1 to 9999)");
      }
    }
    Row row = increment.toRow(labels.checked(increment.sharedLabels()));
    if (row.weight() != 1) {
      row.checkWeight();
    }
    return row;
  }

  private void check(String metric, byte[] key) {
    // Usually the same string instance as in the previous increment.
    if (!metric.equals(validMetric)) {
      Arguments.checkMetric(metric);
      validMetric = metric;
    }
    Arguments.reject(ErrorReason.ERROR_REASON_BAD_KEY, KeyRules.violation(key, 0, key.length));
  }

  private static void checkEventId(byte @Nullable [] eventId) {
    if (eventId != null) {
      Arguments.reject(
          ErrorReason.ERROR_REASON_BAD_EVENT_ID, EventIdRules.violation(eventId.length));
    }
  }
}
