package org.tallyring.load;

/** A running system under test. */
public interface Target extends AutoCloseable {

  /**
   * Returns the producer for one sender.
   *
   * @param sender the sender's index, from 0
   * @param senders the number of senders
   */
  Producer producer(int sender, int senders);

  /** The number of increments acknowledged so far. */
  long acknowledged();

  /** The servers' resource usage so far. */
  ServerFigures figures();

  @Override
  void close();
}
