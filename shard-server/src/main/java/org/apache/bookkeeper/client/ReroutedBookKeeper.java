package org.apache.bookkeeper.client;

import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieClient;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.WriteCallback;
import org.jspecify.annotations.Nullable;

/**
 * A BookKeeper client with a replaceable transport to the bookies. It is in BookKeeper's package
 * because the members that it overrides and exposes are package-private.
 */
public final class ReroutedBookKeeper extends BookKeeper {

  private volatile @Nullable BookieClient transport;

  /** Connects to the metadata as {@link BookKeeper#BookKeeper(ClientConfiguration)} does. */
  public ReroutedBookKeeper(ClientConfiguration configuration)
      throws IOException, InterruptedException, BKException {
    super(configuration);
  }

  /** Decorates the transport. Closing this client closes only BookKeeper's own transport. */
  public void reroute(UnaryOperator<BookieClient> decorator) {
    transport = decorator.apply(getBookieClient());
  }

  /** This client's instance of the configured placement policy. */
  public EnsemblePlacementPolicy placement() {
    return getPlacementPolicy();
  }

  /**
   * The ensemble that an entry is written to, or an empty list if it is not a ledger's append. Call
   * it only within {@link BookieClient#addEntry}, because BookKeeper recycles the callback.
   */
  public static List<BookieId> ensembleOf(WriteCallback callback) {
    return callback instanceof PendingAddOp append ? append.ensemble : List.of();
  }

  @Override
  BookieClient getBookieClient() {
    BookieClient chosen = transport;
    return chosen == null ? super.getBookieClient() : chosen;
  }
}
