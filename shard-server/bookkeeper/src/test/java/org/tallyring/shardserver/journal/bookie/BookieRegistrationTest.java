package org.tallyring.shardserver.journal.bookie;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.discover.BookieServiceInfo;
import org.apache.bookkeeper.net.BookieId;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.FailoverZooKeeperClient;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;

@SuppressWarnings("try") // ZooKeeper declares InterruptedException on close.
final class BookieRegistrationTest {

  @Test
  void aCreationThatTheClientRetriesDoesNotStopTheBookie(@TempDir Path directory) throws Exception {
    BookieId id = BookieId.parse("retried");
    try (LocalBookies cluster = new LocalBookies(directory);
        ZooKeeper retrying =
            new ZooKeeper(cluster.settings().zooKeeper(), 30_000, event -> {}) {
              @Override
              public String create(String path, byte[] data, List<ACL> acl, CreateMode mode)
                  throws KeeperException, InterruptedException {
                if (mode.isEphemeral()) {
                  super.create(path, data, acl, mode);
                }
                return super.create(path, data, acl, mode);
              }
            }) {
      ServerConfiguration conf = new ServerConfiguration();
      conf.setMetadataServiceUri(BookKeeperClient.metadataUri(cluster.settings().zooKeeper()));
      BookieRegistration registration = new BookieRegistration(conf, retrying, "127.0.0.1");
      registration.initNewCluster();

      registration.registerBookie(
          id, /* readOnly= */ true, new BookieServiceInfo(Map.of(), List.of()));

      assertThat(registration.isBookieRegistered(id)).isTrue();
    }
  }

  @Test
  void clientsResolveABookieToItsAdvertisedHost(@TempDir Path directory) throws Exception {
    BookieId id = BookieId.parse("advertised");
    try (LocalBookies cluster = new LocalBookies(directory);
        ZooKeeper zooKeeper = new ZooKeeper(cluster.settings().zooKeeper(), 30_000, event -> {})) {
      ServerConfiguration conf = new ServerConfiguration();
      conf.setMetadataServiceUri(BookKeeperClient.metadataUri(cluster.settings().zooKeeper()));
      BookieRegistration registration = new BookieRegistration(conf, zooKeeper, "localhost");
      registration.initNewCluster();
      var bound =
          new BookieServiceInfo.Endpoint(
              "bookie", 1, "127.0.0.1", "bookie-rpc", List.of(), List.of());

      registration.registerBookie(
          id, /* readOnly= */ false, new BookieServiceInfo(Map.of(), List.of(bound)));

      try (BookKeeper client = BookKeeperClient.connect(cluster.settings())) {
        assertThat(client.getBookieAddressResolver().resolve(id).getHostName())
            .isEqualTo("localhost");
      }
    }
  }

  @Test
  void aBookieUsesTheZooKeeperClientThatLeaksNoSessions(@TempDir Path directory) throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory)) {
      ServerConfiguration conf = new ServerConfiguration();
      conf.setMetadataServiceUri(BookKeeperClient.metadataUri(cluster.settings().zooKeeper()));

      try (BookieMetadataDriver driver = new BookieMetadataDriver(conf)) {
        assertThat(driver.getZk()).isInstanceOf(FailoverZooKeeperClient.class);
      }
    }
  }
}
