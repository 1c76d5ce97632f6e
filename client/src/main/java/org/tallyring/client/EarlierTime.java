package org.tallyring.client;

import org.tallyring.proto.v1.CompareWith;

/**
 * The earlier period that a window or span is compared with. For a window in progress, only the
 * elapsed part is compared.
 */
public enum EarlierTime {
  /**
   * The same hours of the same weekday, one week earlier. Not valid for a month, quarter or year.
   */
  WEEK(CompareWith.COMPARE_WITH_WEEK),
  /** The period of the same length immediately before. */
  PERIOD(CompareWith.COMPARE_WITH_PERIOD),
  /**
   * One year earlier: the same months for whole months, otherwise the same weekday 52 weeks
   * earlier.
   */
  YEAR(CompareWith.COMPARE_WITH_YEAR);

  private final CompareWith proto;

  EarlierTime(CompareWith proto) {
    this.proto = proto;
  }

  CompareWith toProto() {
    return proto;
  }
}
