package org.tallyring.images;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.images.ControlPlane.Outcome;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;

/** Installs and upgrades the chart on a real API server. Each test has its own release. */
@Tag(Tier.INTEGRATIONS)
final class KubernetesIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  static Path directory;

  private static ControlPlane kubernetes;

  @BeforeAll
  static void start() throws Exception {
    kubernetes = new ControlPlane(directory);
    Prerequisites.programs(
        "etcd", "kube-apiserver", "kube-controller-manager", "kubectl", "helm", "git");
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
        .untilAsserted(() ->
            assertThat(succeed("kubectl get pods --output name --selector " + labels).lines())
                .hasSize(count));
  }

  @Test
  void theLongestReleaseNameGetsAllItsPods() throws Exception {
    String name = "n".repeat(42);
    assertRejected("install n" + name, "at most 42 characters");

    outputOf(helm("install " + name + " --set layout=separate"));

    // Three each of ZooKeeper servers, bookies and shards, two aggregators, and the Job.
    awaitPods("app.kubernetes.io/instance=" + name, 12);
  }

  @ParameterizedTest
  @CsvSource({"reused, --reuse-values", "filed, --values values.yaml"})
  void aReleaseOfThePreviousChartKeepsItsLayoutAndVolumes(String name, String values)
      throws Exception {
    String release = "app.kubernetes.io/instance=" + name;
    String claimIds = "kubectl get pvc --output jsonpath={..uid} --selector " + release;
    String upgrade = "upgrade " + name + " " + values;
    outputOf(kubernetes.run("helm install --values values.yaml " + name, previousChart()));
    awaitPods(release, 12);
    String claims = succeed(claimIds);
    assertThat(claims.split(" ", -1)).hasSize(6);
    List<JsonNode> before = statefulSets(release);
    assertRejected(upgrade + " --set layout=nodes", "layout cannot change from separate to nodes");

    outputOf(helm(upgrade + " --set image.tag=next"));

    assertThat(succeed(claimIds)).isEqualTo(claims);
    before.forEach(set -> ((ObjectNode) set.findParent("image")).put("image", "tallyring:next"));
    ((ObjectNode) before.get(1).findValue("requests")).put("ephemeral-storage", "1280Mi");
    assertThat(statefulSets(release)).isEqualTo(before);
  }

  /** The specifications of the bookies, the shards and the ZooKeeper servers. */
  private static List<JsonNode> statefulSets(String labels) throws Exception {
    String sets = succeed("kubectl get statefulsets --output json --selector " + labels);
    return new JsonMapper().readTree(sets).findValues("spec");
  }

  /** Packs the chart of 0.6.0 from the git history, and writes a values file for it. */
  private static String previousChart() throws Exception {
    Files.writeString(
        directory.resolve("values.yaml"),
        """
        zookeeper: {storage: {size: 1.5Gi}}
        shard: {settings: {history.cache-bytes: 1073741824}}
        """);
    String file = directory.resolve("previous.tgz").toString();
    Outcome archive =
        kubernetes.run(
            "git -C",
            BuildFiles.deploy().resolve("..").toString(),
            "archive",
            "--output=" + file,
            "24dd49169a076e391fc33b9b630826625a45b69f:deploy/helm",
            "tallyring");
    Prerequisites.require(archive.exitCode() == 0, "the git history lacks release 0.6.0");
    return file;
  }

  @Test
  void nodesAreRemovedOneAtATimeAndKeepTheirLayout() throws Exception {
    String nodes = "app.kubernetes.io/instance=small,app.kubernetes.io/component=node";
    String upgrade = "upgrade small --reuse-values --set ";
    outputOf(helm("install small --set userId=platform"));
    outputOf(
        helm(
            upgrade
                + "node.replicas=5,verify.schedule=@weekly,backup.schedule=@daily,backup.to=s3://backups"));
    awaitPods(nodes, 5);
    assertThat(succeed("kubectl get cronjobs --output name").lines()).hasSize(2);
    assertRejected(
        "upgrade small --reset-values --set layout=separate",
        "layout cannot change from nodes to separate");
    assertRejected(upgrade + "node.voters=5", "node.voters cannot change from 3 to 5");
    assertRejected(upgrade + "security.enabled=false", "while the nodes run");
    assertRejected(upgrade + "node.storage.size=80Gi", "node.storage.size cannot change");
    assertRejected(upgrade + "node.replicas=3", "while the claim data-small-node-5 exists");

    outputOf(helm(upgrade + "node.replicas=4"));
    assertRejected(upgrade + "node.replicas=3", "while the claim data-small-node-5 exists");
    succeed("kubectl delete pvc data-small-node-5 --wait=false");
    outputOf(helm(upgrade + "node.replicas=3"));
    awaitPods(nodes, 3);

    succeed("helm uninstall small");
    assertRejected("install small --set layout=separate", "without the data of data-small-node-1");
  }

  @Test
  void nodesWithoutTlsStayWithoutIt() throws Exception {
    String upgrade = "upgrade open --set layout=nodes";
    outputOf(helm("install open --set layout=nodes,security.enabled=false"));
    assertRejected(upgrade + ",security.enabled=true", "cannot be set to true while the nodes run");

    assertThat(outputOf(helm(upgrade))).contains("Authentication is disabled");
  }

  @Test
  void zooKeeperAndSecurityChangeOnlyWhileThePodsAreStopped() throws Exception {
    outputOf(helm("install guarded --set layout=separate"));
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
    outputOf(helm("install full --set layout=separate"));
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
