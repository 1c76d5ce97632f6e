package org.tallyring.load;

import java.util.concurrent.locks.LockSupport;

/** The load generator's clock, which tests can replace. Thread-safe. */
public interface Clock {

  /** The system clock. */
  Clock SYSTEM =
      new Clock() {
        @Override
        public long nanoTime() {
          return System.nanoTime();
        }

        @Override
        public void parkUntil(long nanos) {
          LockSupport.parkNanos(nanos - System.nanoTime());
        }
      };

  /** Nanoseconds since an arbitrary origin. */
  long nanoTime();

  /** Waits until {@link #nanoTime} reaches {@code nanos}. It may return early. */
  void parkUntil(long nanos);
}
