package org.tallyring.systemtests.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.driver.S3Server;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Operates a release of the Helm chart as the manual describes, in a namespace of its own. */
@Tag(Tier.SOAK)
final class PodsIT {

  private static final String REPOSITORY = System.getProperty("containers.image", "tallyring");
  private static final String FIRST_TAG = System.getProperty("containers.first-tag", Page.VERSION);
  private static final String S3 = System.getProperty("containers.s3", "");

  private static final String NAMESPACE = "tallyring-test";
  private static final String CLIENT = "kubectl exec --stdin client -- tally";
  private static final String NODES = "kubectl get pods shop-node-{1,2,3}";
  private static final String UPGRADE = "helm upgrade shop deploy/helm/tallyring --reuse-values";

  @RegisterExtension static final Processes processes = new Processes();

  private final Terminal terminal;
  private boolean hasNamespace;

  PodsIT() throws IOException {
    terminal = new Terminal(processes);
  }

  @BeforeEach
  void createNamespace() {
    // The current context may be a production cluster.
    assumeTrue(
        !Terminal.MACHINE.isEmpty() || System.getProperty("containers.image") != null,
        "neither containers.image nor containers.machine is set; see \"Containers and packages\" in CONTRIBUTING.md");
    assumeTrue(
        terminal.succeeds("helm list && [ $(kubectl get nodes --output name | wc -l) -ge 4 ]"),
        "Helm has no Kubernetes cluster of four machines; see \"Containers and packages\" in CONTRIBUTING.md");
    terminal.run(
        """
        kubectl config view --raw --minify --flatten >kubeconfig
        chmod 600 kubeconfig
        export KUBECONFIG=$PWD/kubeconfig
        kubectl config set-context --current --namespace %s
        kubectl create namespace %s
        """
            .formatted(NAMESPACE, NAMESPACE));
    hasNamespace = true;
  }

  @AfterEach
  void deleteNamespace() {
    try (terminal) {
      if (hasNamespace) {
        terminal.run("kubectl delete namespace " + NAMESPACE);
      }
    }
  }

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void nodesKeepEveryCountThroughRoutineOperations() throws Exception {
    install();
    startClient();
    try (SteadyWriter writer = new SteadyWriter(terminal, CLIENT)) {
      for (Runnable operation :
          List.<Runnable>of(
              this::upgrade,
              this::addAndRemoveANode,
              this::replaceAVolume,
              this::deleteAPod,
              this::restartWithNewAddresses,
              this::runTheCronJobs)) {
        operation.run();
        writer.awaitProgress();
        terminal.awaitSuccess(CLIENT + " status | grep 'survives: *any 1 node'");
      }
      writer.finish();
    }
    terminal.run(
        """
        kubectl exec client -- tally namespace create shop
        kubectl exec client -- env TALLY_TOKEN="$(cat checkout.token)" tally record --namespace shop lamp
        """);
  }

  private void install() {
    String commands =
        Page.CONTAINERS
            .block("helm install")
            .replace("registry.example/tallyring", REPOSITORY + ",image.tag=" + FIRST_TAG);
    assertThat(terminal.run(commands)).contains("64 of 64 writable");
    terminal.run(Page.CONTAINERS.block("admin() {"));
    terminal.run(Page.CONTAINERS.block("kubectl patch secret"));
  }

  /** The pod is not part of the release, so no operation restarts it. */
  private void startClient() {
    terminal.run(
        """
        secret() { kubectl get secret shop-security --output go-template="{{index .data \\"$1\\" | base64decode}}"; }
        kubectl run client --image %s:%s --env TALLY_SERVER=shop-aggregator:7070 --env TALLY_CA=/tmp/ca.pem \\
          --env TALLY_TOKEN="$(secret admin.token)" --command -- sh -c 'trap exit TERM; sleep infinity & wait'
        kubectl wait --for condition=Ready pod/client --timeout 10m
        secret ca.pem | kubectl exec --stdin client -- tee /tmp/ca.pem
        """
            .formatted(REPOSITORY, Page.VERSION));
  }

  /** The annotation restarts the pods even if the tag stays the same. */
  private void upgrade() {
    terminal.run(
        Page.CONTAINERS
            .block("image.tag=")
            .replace("image.tag=", "podAnnotations.upgraded=once,image.tag="));
    assertThat(
            terminal
                .run(NODES + " --output 'jsonpath={.items[*].spec.containers[*].image}'")
                .split(" ", -1))
        .hasSize(3)
        .containsOnly(REPOSITORY + ":" + Page.VERSION);
  }

  /** The data has three replicas afterwards, which leaves the three nodes no spare. */
  private void addAndRemoveANode() {
    terminal.run(Page.CONTAINERS.block("node.replicas=4"));
    assertThat(terminal.run("admin bookies --wait 10m")).contains("node-4");
    terminal.run(Page.CONTAINERS.block("node.replicas=3"));
    assertThat(terminal.run("admin bookies")).doesNotContain("node-4");
  }

  private void replaceAVolume() {
    terminal.run(Page.CONTAINERS.block("kubectl delete pvc data-shop-node-2"));
    terminal.awaitSuccess("kubectl logs --follow shop-node-2 | grep 'tally bookie replace node-2'");
    terminal.run(Page.CONTAINERS.block("admin bookie replace"));
    awaitReady("shop-node-2");
  }

  private void deleteAPod() {
    terminal.run("kubectl delete pod shop-node-1 --grace-period 1");
    awaitReady("shop-node-1");
  }

  private void awaitReady(String pod) {
    terminal.awaitSuccess("kubectl wait --for condition=Ready --timeout 5m pod/" + pod);
  }

  private void restartWithNewAddresses() {
    String addresses = NODES + " --output 'jsonpath={.items[*].status.podIP}'";
    String before = terminal.run(addresses);
    terminal.run(Page.CONTAINERS.block("--force-conflicts"));
    assertThat(terminal.run(addresses)).isNotEqualTo(before);
  }

  private void runTheCronJobs() {
    if (S3.isEmpty()) {
      Figures.print("skipping the CronJobs, because containers.s3 is not set");
      return;
    }
    terminal.run(
        "kubectl create secret generic s3"
            + S3Server.CREDENTIALS.entrySet().stream()
                .map(each -> " --from-literal " + each.getKey() + "=" + each.getValue())
                .collect(Collectors.joining()));
    terminal.run(Page.BACKUPS.block(UPGRADE) + " --set backup.endpoint=" + S3);
    terminal.run(Page.BACKUPS.block("kubectl create job"));
  }
}
