package org.tallyring.load;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The results of a load. A figure that is unavailable is null.
 *
 * @param seconds the length of the measured period
 * @param acknowledged increments acknowledged in that period
 * @param unsent increments of the whole run that were scheduled but not sent, because of
 *     backpressure
 * @param ackP50Millis median latency from an increment's scheduled time to its acknowledgement
 * @param ackP99Millis its 99th percentile
 * @param ackP999Millis its 99.9th percentile
 * @param serverCpuNanos CPU time of the servers per increment
 * @param driverCpuNanos CPU time of this process per increment
 * @param wireBytes bytes that the servers received per increment
 * @param journalBytes bytes that the servers appended to journals per increment
 * @param reads the number of rankings read
 * @param readP50Millis median latency from a read's scheduled time to its response
 * @param readP99Millis its 99th percentile
 * @param visibleP50Millis median time from an acknowledgement until a ranking shows the increment
 * @param visibleP99Millis its 99th percentile
 * @param errors failed calls of the whole run, by reason
 * @param verification the comparison with the sent increments; null if it was not requested
 */
public record LoadReport(
    double seconds,
    long acknowledged,
    long unsent,
    @Nullable Double ackP50Millis,
    @Nullable Double ackP99Millis,
    @Nullable Double ackP999Millis,
    @Nullable Double serverCpuNanos,
    @Nullable Double driverCpuNanos,
    @Nullable Double wireBytes,
    @Nullable Double journalBytes,
    long reads,
    @Nullable Double readP50Millis,
    @Nullable Double readP99Millis,
    @Nullable Double visibleP50Millis,
    @Nullable Double visibleP99Millis,
    Map<String, Long> errors,
    @Nullable Verification verification) {

  /** The throughput, in acknowledged increments per second. */
  public double incrementsPerSecond() {
    return acknowledged / seconds;
  }
}
