package org.tallyring.client.loop;

import java.time.Duration;
import org.tallyring.testkit.ManualScheduler;

/** An event loop in virtual time. */
public final class ManualLoop extends ManualScheduler implements EventLoop {

  public ManualLoop() {
    // The origin of a loop's clock is arbitrary.
    advance(Duration.ofSeconds(1));
  }

  @Override
  public void close() {
    shutdownNow();
  }
}
