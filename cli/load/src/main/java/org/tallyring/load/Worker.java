package org.tallyring.load;

/** A thread of a load, which makes calls from the window's start to its end. */
interface Worker {

  /** Runs until the window is over and all its calls have ended. */
  void work(Window window, Clock clock) throws InterruptedException;
}
