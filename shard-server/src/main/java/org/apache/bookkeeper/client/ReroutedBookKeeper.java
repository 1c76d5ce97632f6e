package org.apache.bookkeeper.client;

import java.io.IOException;
import java.util.function.UnaryOperator;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.proto.BookieClient;
import org.jspecify.annotations.Nullable;

/**
 * A BookKeeper client with a replaceable transport to the bookies. It is in BookKeeper's package
 * because the method that it overrides is package-private.
 */
public final class ReroutedBookKeeper extends BookKeeper {

  /** Null while the constructor of the superclass runs. */
  private final @Nullable BookieClient transport;

  /**
   * Connects to the metadata as {@link BookKeeper#BookKeeper(ClientConfiguration)} does.
   *
   * @param reroute maps BookKeeper's transport, which is closed with this client, to its
   *     replacement
   */
  public ReroutedBookKeeper(ClientConfiguration configuration, UnaryOperator<BookieClient> reroute)
      throws IOException, InterruptedException, BKException {
    super(configuration);
    transport = reroute.apply(super.getBookieClient());
  }

  @Override
  BookieClient getBookieClient() {
    BookieClient chosen = transport;
    return chosen == null ? super.getBookieClient() : chosen;
  }
}
