package org.tallyring.aggregator.fake;

import org.tallyring.client.loop.EventLoop;
import org.tallyring.testkit.ManualScheduler;

/** An event loop in virtual time, which runs tasks without a delay on the caller's thread. */
public final class ManualEventLoop extends ManualScheduler.Direct implements EventLoop {

  @Override
  public void close() {
    shutdownNow();
  }
}
