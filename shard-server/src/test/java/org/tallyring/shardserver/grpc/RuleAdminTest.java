package org.tallyring.shardserver.grpc;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.SECOND;
import static org.tallyring.shardserver.grpc.ShardCluster.UNOWNED;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Uptime;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.DeleteThresholdRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.ListIncidentsRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.SetThresholdRequest;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.disk.BookieDisks;
import org.tallyring.shardserver.engine.event.RuleStates;
import org.tallyring.shardserver.rule.RuleMonitor;

/** Threshold rules on two shards. */
final class RuleAdminTest {

  private static final ThresholdRule STOPPED =
      ThresholdRule.newBuilder()
          .setName("stopped")
          .setMetric("clicks")
          .setWindow(Window.WINDOW_DAY)
          .setTotal(true)
          .setBelow(1)
          .build();

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private ShardCluster cluster;
  private AdminServiceBlockingStub admin;

  @BeforeEach
  void startCluster() {
    cluster = new ShardCluster(grpc);
    admin = AdminServiceGrpc.newBlockingStub(cluster.channel(FIRST));
    create(NamespaceDefinition.newBuilder().setName("shop"));
  }

  private void create(NamespaceDefinition.Builder namespace) {
    admin.createNamespace(CreateNamespaceRequest.newBuilder().setNamespace(namespace).build());
    cluster.tell();
  }

  private NamespaceDefinition set(ThresholdRule rule) {
    return admin
        .setThreshold(SetThresholdRequest.newBuilder().setNamespace("shop").setRule(rule).build())
        .getNamespace();
  }

  private static ErrorReason reasonOf(Runnable call) {
    return Errors.reasonOf(catchThrowable(call::run));
  }

  @Test
  void incidentsAreUnknownWhileARangeIsUnavailable() {
    set(STOPPED);
    cluster.tell();

    assertThat(
            reasonOf(() ->
                admin.listIncidents(
                    ListIncidentsRequest.newBuilder().setNamespace("shop").build())))
        .isEqualTo(ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE);
  }

  @Test
  void timeWithoutARuleIsNoOutage() {
    cluster.assign(UNOWNED, SECOND);
    cluster.followViews(FIRST);
    cluster.followViews(SECOND);
    int home = RuleMonitor.rangeOf(set(STOPPED), STOPPED, 4);
    await().until(() -> read(home, RuleStates::hasScheduledRule));
    admin.deleteThreshold(
        DeleteThresholdRequest.newBuilder().setNamespace("shop").setName("stopped").build());
    await().until(() -> !read(home, RuleStates::hasScheduledRule));

    cluster.pass(Duration.ofHours(5));
    set(STOPPED);
    await().until(() -> read(home, RuleStates::hasScheduledRule));

    assertThat(read(home, RuleStates::uptimes))
        .containsExactly(
            Uptime.newBuilder()
                .setStartMillis(ShardCluster.NOW)
                .setEndMillis(ShardCluster.NOW + Duration.ofHours(5).toMillis())
                .build());
  }

  @Test
  void aFullDiskIsAnOutage() {
    cluster.assign(UNOWNED, SECOND);
    cluster.followViews(FIRST);
    cluster.followViews(SECOND);
    cluster.disks = new BookieDisks().shortage(1, Set.of("bookie-1"));
    ThresholdRule rule = STOPPED.toBuilder().setName(nameInRangeOfFirstShard()).build();

    int home = RuleMonitor.rangeOf(set(rule), rule, 4);
    assertThat(read(home, RuleStates::uptimes)).isEmpty();

    cluster.pass(Duration.ofSeconds(3));
    cluster.disks = Optional.empty();
    await().until(() -> read(home, RuleStates::hasScheduledRule));
    assertThat(read(home, RuleStates::uptimes))
        .extracting(Uptime::getStartMillis)
        .containsExactly(ShardCluster.NOW + 3_000);
  }

  @Test
  void aNewRuleHidesNoOutageFromAnOpenIncident() {
    cluster.assign(UNOWNED, SECOND);
    cluster.followViews(FIRST);
    cluster.followViews(SECOND);
    ThresholdRule later = STOPPED.toBuilder().setName(nameInRangeOfFirstShard()).build();
    ThresholdRule busy =
        ThresholdRule.newBuilder()
            .setName("busy")
            .setMetric("clicks")
            .setWindow(Window.WINDOW_ALL)
            .setLimit(1)
            .setRecovery(true)
            .build();
    int home = RuleMonitor.rangeOf(set(busy), later, 4);
    CounterServiceGrpc.newBlockingStub(cluster.channel(FIRST))
        .record(
            RecordRequest.newBuilder()
                .setNamespace("shop")
                .addIncrements(
                    Increment.newBuilder()
                        .setKey(ShardCluster.key("shop", home, 0))
                        .setMetric("clicks")
                        .setDelta(5))
                .build());
    await().until(() -> !read(home, RuleStates::uptimes).isEmpty());

    cluster.pass(Duration.ofDays(7));
    set(later);
    await().until(() -> read(home, RuleStates::hasScheduledRule));

    assertThat(read(home, RuleStates::uptimes))
        .extracting(Uptime::getStartMillis)
        .containsExactly(ShardCluster.NOW, ShardCluster.NOW + Duration.ofDays(7).toMillis());
  }

  /** The shard that stores a rule checks it before it responds. */
  private static String nameInRangeOfFirstShard() {
    NamespaceDefinition shop = NamespaceDefinition.newBuilder().setName("shop").build();
    return IntStream.range(0, 100)
        .mapToObj(i -> "rule" + i)
        .filter(name -> RuleMonitor.rangeOf(shop, STOPPED.toBuilder().setName(name).build(), 4) < 2)
        .findFirst()
        .orElseThrow();
  }

  private <T> T read(int rangeId, Function<RuleStates, T> reader) {
    return requireNonNull(
        cluster
            .range(rangeId < 2 ? FIRST : SECOND, rangeId)
            .readAlerts(reads -> reader.apply(reads.rules()))
            .join());
  }
}
