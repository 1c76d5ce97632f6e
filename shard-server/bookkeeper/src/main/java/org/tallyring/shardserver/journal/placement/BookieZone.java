package org.tallyring.shardserver.journal.placement;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.bookkeeper.common.component.ComponentInfoPublisher;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.discover.BookieServiceInfo;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.server.component.ServerLifecycleComponent;
import org.apache.bookkeeper.server.conf.BookieConfiguration;
import org.apache.bookkeeper.stats.StatsLogger;
import org.apache.bookkeeper.versioning.Versioned;

/**
 * Publishes a bookie's failure zone as a property of its registration, where clients read it
 * together with the address.
 *
 * <p>An instance is a server component that does nothing else, because BookKeeper has no other way
 * to extend a registration. The class is public because BookKeeper instantiates it.
 */
public final class BookieZone extends ServerLifecycleComponent {

  /** The zone of a bookie that has none. */
  public static final String NONE = "";

  private static final String PROPERTY = "zone";
  private static final String KEY = "tallyring.zone";

  /** Called by BookKeeper through reflection. */
  public BookieZone(BookieConfiguration configuration, StatsLogger stats) {
    super("zone", configuration, stats);
  }

  /** Configures a bookie to publish its zone, if it has one. */
  public static void configure(ServerConfiguration conf, String zone) {
    if (!zone.isEmpty()) {
      conf.setProperty(KEY, zone);
      conf.setExtraServerComponents(new String[] {BookieZone.class.getName()});
    }
  }

  /**
   * A bookie's properties from the client's cache, which holds all eligible bookies. Never blocks,
   * because the caller cannot wait.
   */
  public static Optional<Map<String, String>> properties(
      RegistrationClient registration, BookieId bookie) {
    CompletableFuture<Versioned<BookieServiceInfo>> known =
        registration.getBookieServiceInfo(bookie);
    return known.isDone() && !known.isCompletedExceptionally()
        ? Optional.of(known.join().getValue().getProperties())
        : Optional.empty();
  }

  static String of(RegistrationClient registration, BookieId bookie) {
    return properties(registration, bookie).map(found -> found.get(PROPERTY)).orElse(NONE);
  }

  public static String of(BookieServiceInfo registration) {
    return registration.getProperties().getOrDefault(PROPERTY, NONE);
  }

  @Override
  public void publishInfo(ComponentInfoPublisher registration) {
    registration.publishProperty(PROPERTY, getConf().getServerConf().getString(KEY, NONE));
  }

  @Override
  protected void doStart() {}

  @Override
  protected void doStop() {}

  @Override
  protected void doClose() {}
}
