package org.tallyring.load;

import java.util.List;
import java.util.stream.IntStream;

/** Distributes connections among senders. */
public final class Shares {

  private Shares() {}

  /**
   * Returns the connections of one sender. Senders share a connection only if they outnumber the
   * connections.
   *
   * @param sender the sender's index, from 0
   */
  public static <C> List<C> of(List<C> connections, int sender, int senders) {
    int count = connections.size();
    if (count <= senders) {
      return List.of(connections.get(sender % count));
    }
    return IntStream.range(0, count)
        .filter(i -> i % senders == sender)
        .<C>mapToObj(connections::get)
        .toList();
  }
}
