package org.tallyring.client;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLoggerFactory;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Logs failed increments, to standard error if SLF4J has no provider. The first failure of each
 * reason is logged at once, and later ones as one line per reason and interval. Thread-safe.
 */
final class FailureLog {

  static final Duration INTERVAL = Duration.ofSeconds(10);

  private final EventLoop loop;
  private final Consumer<String> output;

  /** The reasons that were logged in the current interval, with their suppressed failures. */
  private final Map<ErrorReason, Suppressed> recent = new EnumMap<>(ErrorReason.class);

  private long total;

  private static final class Suppressed {
    long count;
    @Nullable RecordFailure last;
    String note = "";
  }

  /**
   * @param output receives the lines; must not block
   */
  FailureLog(EventLoop loop, Consumer<String> output) {
    this.loop = loop;
    this.output = output;
  }

  /** Writes a line to the logger, or else to standard error. */
  static void write(String line) {
    if (LoggerFactory.getILoggerFactory() instanceof NOPLoggerFactory) {
      System.err.println("tallyring: " + line);
    } else {
      LoggerFactory.getLogger(FailureLog.class).warn(line);
    }
  }

  /**
   * Logs identical failures.
   *
   * @param note says why the listener did not handle them
   */
  synchronized void add(RecordFailure failure, int count, String note) {
    total += count;
    ErrorReason reason = failure.cause().reason();
    Suppressed suppressed = recent.get(reason);
    if (suppressed == null) {
      recent.put(reason, new Suppressed());
      output.accept(line(failure, count, note));
      loop.schedule(() -> endInterval(reason), INTERVAL);
    } else {
      suppressed.count += count;
      suppressed.last = failure;
      suppressed.note = note;
    }
  }

  /** Counts a failure whose cause has been logged. */
  synchronized void addSilently() {
    total++;
  }

  /** The number of failures so far. */
  synchronized long total() {
    return total;
  }

  private synchronized void endInterval(ErrorReason reason) {
    Suppressed suppressed = recent.get(reason);
    if (suppressed != null && suppressed.count > 0) {
      emit(suppressed);
      loop.schedule(() -> endInterval(reason), INTERVAL);
    } else {
      recent.remove(reason);
    }
  }

  /** Logs the suppressed failures now. */
  synchronized void flush() {
    recent.values().forEach(this::emit);
  }

  private void emit(Suppressed suppressed) {
    if (suppressed.count > 0 && suppressed.last != null) {
      output.accept(line(suppressed.last, suppressed.count, suppressed.note));
      suppressed.count = 0;
    }
  }

  private static String line(RecordFailure failure, long count, String note) {
    TallyringException cause = failure.cause();
    return (count == 1 ? "1 increment " : count + " increments ")
        + (cause.isInDoubt() ? "in doubt" : "not recorded")
        + " ("
        + cause.reason().name().replace("ERROR_REASON_", "")
        + ")"
        + (count == 1 ? ", " : ", such as ")
        + failure.increment()
        + ": "
        + cause.getMessage()
        + ". "
        + note;
  }
}
