package org.tallyring.shardserver.journal.bookie;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.discover.BookieServiceInfo;
import org.apache.bookkeeper.discover.ZKRegistrationManager;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieServiceInfoFormat;
import org.apache.zookeeper.AsyncCallback.DataCallback;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.disk.PublishedDisk;

/**
 * Registers a bookie under its advertised host, and waits up to two session timeouts for its
 * previous registration to expire. It also publishes the state of the disk there. Thread-safe.
 *
 * <p>BookKeeper waits for one, and then shuts the bookie down. A restarted ZooKeeper grants a full
 * timeout, rounded up to a tick, even to a session that its client has abandoned.
 */
final class BookieRegistration extends ZKRegistrationManager {

  private final ZooKeeper zooKeeper;
  private final String host;
  private final String shardId;
  private volatile Map<String, String> disk = Map.of();

  /** Null until registered. */
  private volatile @Nullable String path;

  BookieRegistration(ServerConfiguration conf, ZooKeeper zooKeeper, String host) {
    super(conf, zooKeeper);
    this.zooKeeper = zooKeeper;
    this.host = host;
    shardId = conf.getString(BookieSettings.SHARD_PROPERTY, "");
  }

  @Override
  public void registerBookie(BookieId id, boolean readOnly, BookieServiceInfo info)
      throws BookieException {
    info.getEndpoints().forEach(endpoint -> endpoint.setHost(host));
    Map<String, String> properties = new HashMap<>(info.getProperties());
    properties.putAll(disk);
    properties.put(BookieSettings.SHARD_PROPERTY, shardId);
    BookieServiceInfo advertised = new BookieServiceInfo(properties, info.getEndpoints());
    try {
      super.registerBookie(id, readOnly, advertised);
    } catch (BookieException e) {
      if (!(Throwables.getRootCause(e) instanceof KeeperException.NodeExistsException)) {
        throw e;
      }
      // The client has retried a creation that succeeded before a disconnect. This call keeps that
      // node, or waits until its session has expired.
      super.registerBookie(id, readOnly, advertised);
    }
    path = (readOnly ? bookieReadonlyRegistrationPath : bookieRegistrationPath) + "/" + id;
    // The disk may have changed meanwhile.
    update();
  }

  /** Does not block. Clients watch the registration, so they see a change without polling. */
  void publish(DiskSpace space) {
    Map<String, String> next = PublishedDisk.encode(space);
    if (!next.equals(disk)) {
      disk = next;
      update();
    }
  }

  /** The client retries until the session ends, and then the bookie registers again. */
  private void update() {
    if (path == null) {
      return;
    }
    DataCallback onRead =
        (code, node, context, data, stat) -> {
          if (code == KeeperException.Code.OK.intValue()) {
            BookieServiceInfoFormat info = new BookieServiceInfoFormat();
            info.parseFrom(data);
            disk.forEach(info::putProperties);
            byte[] changed = info.toByteArray();
            if (!Arrays.equals(changed, data)) {
              zooKeeper.setData(node, changed, -1, (result, same, none, written) -> {}, null);
            }
          }
        };
    zooKeeper.getData(path, false, onRead, null);
  }

  @Override
  protected boolean checkRegNodeAndWaitExpired(String path) throws IOException {
    try {
      return super.checkRegNodeAndWaitExpired(path);
    } catch (IOException e) {
      if (e.getCause() instanceof KeeperException.NodeExistsException) {
        return super.checkRegNodeAndWaitExpired(path);
      }
      throw e;
    }
  }
}
