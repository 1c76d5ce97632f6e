package org.tallyring.load;

import java.util.function.Supplier;

/** A Tallyring cluster as the target of a load. */
public final class TallyringTarget implements Target {

  private final Supplier<ServerFigures> usage;
  private final Transport transport;

  /** Sends increments through the client library or through unary calls. */
  interface Transport extends AutoCloseable {

    Producer producer(int sender, int senders);

    long acknowledged();

    @Override
    void close();
  }

  private TallyringTarget(Transport transport, Supplier<ServerFigures> usage) {
    this.transport = transport;
    this.usage = usage;
  }

  /**
   * Opens the connections.
   *
   * @param outcomes receives failures and latencies
   * @param usage supplies the servers' resource usage
   */
  public static TallyringTarget open(
      Destination destination, int keys, Outcomes outcomes, Supplier<ServerFigures> usage) {
    return new TallyringTarget(
        destination.style() == CallStyle.UNARY
            ? UnaryProducer.open(destination, keys, outcomes)
            : new StreamProducer(destination, outcomes),
        usage);
  }

  @Override
  public Producer producer(int sender, int senders) {
    return transport.producer(sender, senders);
  }

  @Override
  public long acknowledged() {
    return transport.acknowledged();
  }

  @Override
  public ServerFigures figures() {
    return usage.get();
  }

  @Override
  public void close() {
    transport.close();
  }
}
