package org.tallyring.load;

import java.time.Duration;

/** Receives the progress of a load, from one thread. */
public interface LoadWatcher {

  /** Ignores all progress. */
  LoadWatcher NONE =
      new LoadWatcher() {
        @Override
        public void phase(String name, Duration length) {}

        @Override
        public void at(Duration elapsed, long acknowledged) {}
      };

  /**
   * A phase starts.
   *
   * @param length its duration; zero if unknown
   */
  void phase(String name, Duration length);

  /** Reports the elapsed time of the phase, and the acknowledged increments of the whole run. */
  void at(Duration elapsed, long acknowledged);
}
