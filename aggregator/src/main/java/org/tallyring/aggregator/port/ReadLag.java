package org.tallyring.aggregator.port;

import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Measures how long the calls of one HTTP/2 connection wait in its socket. A call's deadline is
 * relative, and its cancellation waits behind it. So a server that has fallen behind would take
 * expired calls for new ones, serve them, and never catch up. The reply to a ping waits behind the
 * same calls, and shows their age. Confined to the connection's event loop.
 */
final class ReadLag {

  /** A late reply that follows fewer calls shows a pause or a slow network, and no backlog. */
  static final int CALLS_PER_PING = 256;

  private final Consumer<Runnable> ping;
  private final LongSupplier nanoClock;

  private boolean awaitsReply;
  private long pingedAtNanos;
  private long callsSincePing = CALLS_PER_PING;
  private long fastestNanos = Long.MAX_VALUE;
  private long lastLagNanos;

  /** The first argument sends a ping, and runs a task at its reply. */
  ReadLag(Consumer<Runnable> ping, LongSupplier nanoClock) {
    this.ping = ping;
    this.nanoClock = nanoClock;
  }

  /** Counts a call that has just been read, and returns how long it has waited, in nanoseconds. */
  long onCall() {
    callsSincePing++;
    if (awaitsReply) {
      return Math.max(lastLagNanos, lagOfPing());
    }
    if (callsSincePing >= CALLS_PER_PING) {
      sendPing();
    }
    return lastLagNanos;
  }

  private long lagOfPing() {
    return callsSincePing < CALLS_PER_PING
        ? 0
        : Math.max(0, nanoClock.getAsLong() - pingedAtNanos - fastestNanos);
  }

  private void sendPing() {
    awaitsReply = true;
    pingedAtNanos = nanoClock.getAsLong();
    callsSincePing = 0;
    ping.accept(this::onReply);
  }

  private void onReply() {
    awaitsReply = false;
    fastestNanos = Math.min(fastestNanos, nanoClock.getAsLong() - pingedAtNanos);
    lastLagNanos = lagOfPing();
    if (lastLagNanos > 0) {
      // The next call may come much later, and must not inherit this lag.
      sendPing();
    }
  }
}
