package org.tallyring.proto.time;

import com.google.protobuf.Timestamp;
import java.time.Duration;

/**
 * Converts protobuf timestamps and durations. Unlike protobuf's own utilities, it supports the year
 * 10000, in which the last window of 9999 ends, and never fails on a peer's input.
 */
public final class ProtoTimes {

  private static final int NANOS_PER_SECOND = 1_000_000_000;
  private static final long MAX_SECONDS = Long.MAX_VALUE / 1000 - 1;

  private ProtoTimes() {}

  /** Converts epoch milliseconds to a timestamp. */
  public static Timestamp timestamp(long millis) {
    return Timestamp.newBuilder()
        .setSeconds(Math.floorDiv(millis, 1000))
        .setNanos(Math.floorMod(millis, 1000) * 1_000_000)
        .build();
  }

  /**
   * Converts a timestamp to epoch milliseconds, rounding down. A malformed or out-of-range one
   * becomes {@code Long.MIN_VALUE} or {@code Long.MAX_VALUE}, which later validation rejects.
   */
  public static long millis(Timestamp time) {
    if (time.getSeconds() < -MAX_SECONDS) {
      return Long.MIN_VALUE;
    }
    if (time.getSeconds() > MAX_SECONDS
        || time.getNanos() < 0
        || time.getNanos() >= NANOS_PER_SECOND) {
      return Long.MAX_VALUE;
    }
    return time.getSeconds() * 1000 + time.getNanos() / 1_000_000;
  }

  /** Converts a duration to protobuf. */
  public static com.google.protobuf.Duration duration(Duration length) {
    // The two types represent negative durations differently, but those are never valid here.
    return com.google.protobuf.Duration.newBuilder()
        .setSeconds(length.getSeconds())
        .setNanos(length.getNano())
        .build();
  }

  /** Converts a duration from protobuf; a malformed one becomes zero. */
  public static Duration duration(com.google.protobuf.Duration length) {
    boolean wellFormed =
        length.getNanos() > -NANOS_PER_SECOND
            && length.getNanos() < NANOS_PER_SECOND
            && Math.abs(length.getSeconds() / 2) <= MAX_SECONDS;
    return wellFormed ? Duration.ofSeconds(length.getSeconds(), length.getNanos()) : Duration.ZERO;
  }
}
