package org.tallyring.shardserver.coordination.curator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;
import static org.tallyring.shardserver.coordination.CoordinationFixture.until;

import com.google.common.collect.Lists;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.curator.drivers.AdvancedTracerDriver;
import org.apache.curator.drivers.EventTrace;
import org.apache.curator.drivers.OperationTrace;
import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.internal.v1.RangeDeliveries;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.LocalZooKeeper;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.testkit.Tier;

/** Counts a shard's reads from a ZooKeeper whose list of namespaces exceeds 1 MB. */
@Tag(Tier.EXTENDED)
final class ManyNamespacesTest {

  private static final int COUNT = 16_000;
  private static final Paths PATHS = new Paths("test");

  @TempDir static Path directory;
  private static TestingServer server;
  private static CuratorCoordination writer;
  private static CuratorCoordination shard;

  private static CuratorCoordination connect(String cluster) {
    return CuratorCoordination.connect(
        new CoordinationSettings(server.getConnectString(), cluster, 10_000, 2));
  }

  private static ZooKeeper handle(CuratorCoordination process) throws Exception {
    return process.client().getZookeeperClient().getZooKeeper();
  }

  private static String name(int number) {
    return "%064d".formatted(number);
  }

  private static Op create(String name, long uid) {
    byte[] data = NamespaceDefinition.newBuilder().setName(name).setUid(uid).build().toByteArray();
    return Op.create(PATHS.namespace(name), data, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
  }

  private static NamespaceCatalog seen() {
    return shard.watch().view().namespaces();
  }

  @BeforeAll
  static void start() throws Exception {
    server = LocalZooKeeper.start(directory);
    connect(PATHS.clusterName()).close();
    writer = connect("other");
    List<Op> all = IntStream.range(0, COUNT).mapToObj(i -> create(name(i), 1)).toList();
    for (List<Op> some : Lists.partition(all, 1_000)) {
      handle(writer).multi(some);
    }
    shard = connect(PATHS.clusterName());
    assertThat(seen().size()).isEqualTo(COUNT + 1);
  }

  @AfterAll
  static void stop() throws Exception {
    shard.close();
    writer.close();
    server.close();
  }

  @Test
  void readsOnlyChangedDefinitionsAndNoWebhookProgress() throws Exception {
    try (CuratorCoordination observer = connect(PATHS.clusterName())) {
      AtomicInteger reads = new AtomicInteger();
      observer
          .client()
          .getZookeeperClient()
          .setTracerDriver(
              new AdvancedTracerDriver() {
                @Override
                public void addTrace(OperationTrace trace) {
                  if (trace.getName().startsWith("GetData")) {
                    reads.incrementAndGet();
                  }
                }

                @Override
                public void addEvent(EventTrace trace) {}
              });

      get(
          shard
              .deliveries()
              .compareAndSet(0, Versioned.ABSENT, RangeDeliveries.getDefaultInstance()));
      get(shard.namespaces().delete(get(shard.namespaces().read(name(0)))));
      for (String name : List.of("z", "y", "x")) {
        handle(writer).multi(List.of(create(name, 1)));
        until(() -> observer.watch().view().namespaces().containsKey(name));
      }

      assertThat(reads).as("the parent and the new nodes").hasValue(4);
      assertThat(observer.watch().view().namespaces().oldestFirst())
          .extracting(NamespaceDefinition::getName)
          .startsWith("default")
          .endsWith("z", "y", "x")
          .doesNotContain(name(0));
    }
  }

  @Test
  void aRequestDoesNotWaitForAReload() throws Exception {
    ZooKeeper handle = handle(writer);
    AtomicInteger reported = new AtomicInteger();
    CompletableFuture<Integer> ahead = new CompletableFuture<>();
    try (NodeWatch watch =
        new NodeWatch(
            writer.client(),
            PATHS.namespaces(),
            (path, node) -> {
              if (reported.incrementAndGet() == 1) {
                handle.exists(
                    path,
                    false,
                    (code, same, context, stat) -> ahead.complete(reported.get()),
                    null);
              }
            })) {
      var _ = watch.start();

      assertThat(get(ahead)).isEqualTo(NodeWatch.MAX_RELOADS_IN_FLIGHT);
    }
  }

  @Test
  void findsTheChangesOfADisconnectedPeriod() throws Exception {
    handle(shard).getTestable().closeSocket();
    handle(writer)
        .multi(
            List.of(
                Op.delete(PATHS.namespace(name(1)), 0),
                Op.delete(PATHS.namespace(name(2)), 0),
                create(name(2), 2),
                create("new", 1)));

    until(() -> !seen().containsKey(name(1)) && seen().containsKey("new"));
    until(
        () -> seen().getOrDefault(name(2), NamespaceDefinition.getDefaultInstance()).getUid() == 2);
  }
}
