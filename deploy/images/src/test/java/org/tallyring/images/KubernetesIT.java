package org.tallyring.images;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.images.ControlPlane.Outcome;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;

/** Installs and upgrades the chart on a real API server. Each test has its own release. */
@Tag(Tier.INTEGRATIONS)
final class KubernetesIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static ControlPlane kubernetes;

  @BeforeAll
  static void start(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
    kubernetes = new ControlPlane(directory);
    Prerequisites.programs("etcd", "kube-apiserver", "kube-controller-manager", "kubectl", "helm");
    kubernetes.start();
  }

  @AfterAll
  static void stop() {
    kubernetes.close();
  }

  private static String succeed(String command) throws Exception {
    return outputOf(kubernetes.run(command));
  }

  private static String outputOf(Outcome outcome) {
    assertThat(outcome.exitCode()).as(outcome.output()).isZero();
    return outcome.output();
  }

  private static Outcome helm(String command) throws Exception {
    return kubernetes.run("helm " + command, Chart.folder().toString());
  }

  private static void assertRejected(String command, String message) throws Exception {
    Outcome outcome = helm(command);
    assertThat(outcome.exitCode()).as(outcome.output()).isNotZero();
    assertThat(outcome.output()).contains(message);
  }

  private static void awaitPods(String labels, int count) {
    await()
        .pollInterval(Duration.ofSeconds(1))
        .atMost(TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(succeed("kubectl get pods --output name --selector " + labels).lines())
                    .hasSize(count));
  }

  @Test
  void theLongestReleaseNameGetsAllItsPods() throws Exception {
    String name = "n".repeat(42);
    assertRejected("install n" + name, "at most 42 characters");

    outputOf(helm("install " + name));

    // Three each of ZooKeeper servers, bookies and shards, two aggregators, and the Job.
    awaitPods("app.kubernetes.io/instance=" + name, 12);
  }

  @Test
  void anUpgradeChangesTheImageAndAddsAShard() throws Exception {
    String size = " --set zookeeper.storage.size=1.5Gi";
    outputOf(helm("install grown" + size));

    outputOf(
        helm(
            "upgrade grown --set image.tag=next,shard.replicas=4,verify.schedule=@weekly,backup.schedule=@daily,backup.to=s3://backups"
                + size));

    awaitPods("app.kubernetes.io/instance=grown,app.kubernetes.io/component=shard", 4);
    assertThat(succeed("kubectl get statefulset grown-shard --output jsonpath={..image}"))
        .isEqualTo("tallyring:next");
    assertThat(succeed("kubectl get cronjobs --output name").lines()).hasSize(2);
  }

  @Test
  void zooKeeperAndSecurityChangeOnlyWhileThePodsAreStopped() throws Exception {
    outputOf(helm("install guarded"));
    assertRejected("upgrade guarded --set zookeeper.replicas=1", "cannot change from 3 to 1");
    assertRejected("upgrade guarded --set zookeeper.replicas=5", "cannot change from 3 to 5");
    assertRejected("upgrade guarded --set security.enabled=false", "while the shards run");

    succeed("kubectl scale statefulset guarded-zookeeper guarded-shard --replicas 0");
    outputOf(helm("upgrade guarded --set zookeeper.replicas=5,security.enabled=false"));

    awaitPods("app.kubernetes.io/instance=guarded,app.kubernetes.io/component=zookeeper", 5);
    awaitPods("app.kubernetes.io/instance=guarded,app.kubernetes.io/component=shard", 3);
  }

  @Test
  void aLargerVolumeSizeKeepsThePods() throws Exception {
    String bookies = "app.kubernetes.io/instance=full,app.kubernetes.io/component=bookie";
    String podIds = "kubectl get pods --output jsonpath={.items[*].metadata.uid} --selector ";
    String upgrade = "upgrade full --set bookie.storage.size=80Gi";
    outputOf(helm("install full"));
    awaitPods(bookies, 3);
    String before = succeed(podIds + bookies);
    assertRejected(upgrade, "bookie.storage.size cannot change from 50Gi to 80Gi");

    succeed("kubectl delete statefulset full-bookie --cascade=orphan");
    outputOf(helm(upgrade));

    assertThat(succeed("kubectl get statefulset full-bookie --output jsonpath={..storage}"))
        .isEqualTo("80Gi");
    assertThat(succeed(podIds + bookies)).isEqualTo(before);
  }
}
