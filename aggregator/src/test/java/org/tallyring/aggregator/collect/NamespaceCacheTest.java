package org.tallyring.aggregator.collect;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.aggregator.fake.FakeCluster;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.aggregator.fake.ManualEventLoop;
import org.tallyring.aggregator.route.InProcessShard;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.transport.call.DirectMethods;

final class NamespaceCacheTest {

  private static final InstantSource CLOCK = InstantSource.fixed(Instant.EPOCH);
  private static final Duration PERIOD = Duration.ofSeconds(1);

  private final ManualEventLoop loop = new ManualEventLoop();
  private final FakeShards shards = new FakeShards(CLOCK, 4, "shard-1");
  private final FakeCluster cluster = new FakeCluster(shards, "shard-1");
  private final NamespaceCache namespaces = new NamespaceCache(new ShardCalls(cluster, loop), loop);

  @BeforeEach
  void start() {
    defineShop(1);
    namespaces.start();
  }

  @AfterEach
  void close() {
    namespaces.close();
    cluster.close();
  }

  private void defineShop(long uid) {
    shards.define(
        NamespaceDefinition.newBuilder()
            .setName("shop")
            .setUid(uid)
            .addMetrics(MetricDefinition.newBuilder().setName("views"))
            .build());
  }

  private long uidOfShop() {
    return namespaces.resolve("shop", "views").join().getUid();
  }

  @Test
  void refreshesEverySecondWhileInUse() {
    assertThat(uidOfShop()).isEqualTo(1);
    defineShop(2);
    assertThat(uidOfShop()).isEqualTo(1);

    loop.advance(PERIOD);

    assertThat(uidOfShop()).isEqualTo(2);
  }

  @Test
  void keepsTheLaterOfTwoChangesWhoseResponsesArriveOutOfOrder() {
    NamespaceDefinition.Builder shop = namespaces.resolve("shop", "").join().toBuilder();

    namespaces.put(shop.setRevision(3).build());
    namespaces.put(shop.setRevision(2).build());

    assertThat(namespaces.known("shop").getRevision()).isEqualTo(3);
  }

  @Test
  void doesNotRefreshWhileIdle() {
    assertThat(uidOfShop()).isEqualTo(1);
    loop.advance(PERIOD.multipliedBy(2));
    long before = shards.namespacesListed.get();

    loop.advance(PERIOD.multipliedBy(100));

    assertThat(shards.namespacesListed).hasValue(before);
  }

  @Test
  void reloadsOnTheFirstLookupAfterAnIdlePeriod() {
    assertThat(uidOfShop()).isEqualTo(1);
    loop.advance(PERIOD.multipliedBy(10));
    defineShop(2);

    assertThat(uidOfShop()).isEqualTo(2);
  }

  @Test
  void aHungShardDelaysLookupsOnlyUntilTheWaitLimit() {
    assertThat(uidOfShop()).isEqualTo(1);
    loop.advance(PERIOD.multipliedBy(10));
    shards.silentOnNamespaces = true;
    CompletableFuture<NamespaceDefinition> first = namespaces.resolve("shop", "views");
    assertThat(first).isNotDone();

    loop.advance(NamespaceCache.MAX_RELOAD_WAIT);

    assertThat(first).isCompleted();
    assertThat(namespaces.resolve("shop", "views")).isCompleted();
  }

  @Test
  void aLookupThatHangsInThisProcessIsRepeatedAtAnotherShard() {
    cluster.start("shard-2");
    cluster.publish();
    ShardCalls calls = new ShardCalls(cluster, loop);
    calls.addInProcessShard(
        Objects.requireNonNull(cluster.topology().addresses().get("shard-2")),
        new InProcessShard(
            DirectMethods.NONE.with(
                AdminServiceGrpc.getGetNamespaceMethod(),
                (request, deadline, cancelled) -> new CompletableFuture<>()),
            () -> true,
            loop,
            () -> loop));
    // A round-robin over both shards would repeat one of two lookups in this process.
    for (int i = 0; i < 2; i++) {
      CompletableFuture<NamespaceDefinition> lookup =
          new NamespaceCache(calls, loop).resolve("shop", "views");
      assertThat(lookup).isNotDone();

      loop.advance(NamespaceCache.MAX_RELOAD_WAIT);

      assertThat(lookup).isCompleted();
    }
  }

  @Test
  void refreshesOnlyTheNamespacesInUse() {
    assertThat(uidOfShop()).isEqualTo(1);
    defineShop(2);

    for (int second = 0; second < 5; second++) {
      namespaces.resolve("default", "").join();
      loop.advance(PERIOD);
    }

    assertThat(namespaces.known("shop").getUid()).isEqualTo(1);
    assertThat(uidOfShop()).isEqualTo(2);
  }

  @Test
  void detectsThatAnIdleNamespaceWasDeleted() {
    namespaces.put(namespaces.resolve("shop", "").join().toBuilder().setName("gone").build());

    loop.advance(PERIOD);

    assertThat(namespaces.resolve("gone", "")).isCompletedExceptionally();
  }
}
