package org.tallyring.systemtests.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/** Runs the Docker commands of the manual, under names that only this test uses. */
@Tag(Tier.SOAK)
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class DockerIT {

  private static final String NAME = "tallyring-test";
  private static final String ADMIN = "docker compose run --rm --no-deps --no-TTY security";

  @RegisterExtension static final Processes processes = new Processes();

  private final Terminal terminal;

  DockerIT() throws IOException {
    terminal = new Terminal(processes);
  }

  @BeforeEach
  void requireImage() {
    assumeTrue(
        terminal.succeeds("docker image inspect tallyring:" + Page.VERSION),
        "no Docker engine has the image; see \"Containers and packages\" in CONTRIBUTING.md");
    terminal.run("export COMPOSE_PROJECT_NAME=" + NAME);
  }

  @AfterEach
  void removeContainers() {
    try (terminal) {
      terminal.run(
          """
          docker rm --force --volumes %s || true
          docker volume rm --force %s || true
          [ -z "${COMPOSE_FILE:-}" ] || docker compose --project-name %s down --volumes --remove-orphans --timeout 0
          """
              .formatted(NAME, NAME, NAME));
    }
  }

  @Test
  void aStandaloneThatIsNotReachableSaysSo() {
    TallyProcess server =
        startStandalone("docker run --rm --publish 127.0.0.1:7070:7070 tallyring standalone");

    assertThat(server.stderr()).contains("Add --secure, or --host 0.0.0.0");
    assertThat(terminal.succeeds("curl http://127.0.0.1:7070/healthz")).isFalse();
  }

  @Test
  void theDemoIsReachableOnItsPublishedPort() {
    startStandalone(Page.INSTALL.block("standalone --host"));

    assertThat(
            terminal.run(
                """
                tally namespace create own
                tally record --namespace own lamp
                tally count --namespace own --output tsv lamp
                """))
        .endsWith("lamp\t1\n");
  }

  @Test
  void aSecuredStandaloneIsReachableOnlyWithItsToken() {
    terminal.run(Page.CONTAINERS.block("standalone --secure").replace("my-tally", NAME));
    terminal.awaitSuccess("docker logs " + NAME + " | grep 'tallyring is ready'");

    assertThat(terminal.run(Page.CONTAINERS.block("docker exec").replace("my-tally", NAME)))
        .contains("HEALTHY");
    assertThat(
            terminal.run(
                "curl --cacert ca.pem --output /dev/null --write-out '%{http_code}' https://127.0.0.1:7070/top-k"))
        .isEqualTo("401");
  }

  private TallyProcess startStandalone(String command) {
    TallyProcess server =
        terminal.start(command.replace("docker run", "docker run --name " + NAME));
    server.awaitOutput("tallyring is ready", Terminal.TIMEOUT);
    return server;
  }

  @Test
  void nodesKeepEveryCountThroughNewAddressesAndALostVolume() throws Exception {
    terminal.run(Page.CONTAINERS.block("export COMPOSE_FILE"));
    terminal.run(Page.CONTAINERS.block("docker compose exec node-1 cat"));
    terminal.awaitSuccess("tally record --ca ca.pem --token-file checkout.token lamp");
    terminal.run(ADMIN + " record --delta -1 lamp");

    try (SteadyWriter writer = new SteadyWriter(terminal, ADMIN)) {
      restartWithNewAddresses();
      writer.awaitProgress();

      terminal.run("docker compose kill node-2");
      terminal.run(Page.CONTAINERS.block("docker volume rm").replace("tallyring-nodes", NAME));
      terminal.run(ADMIN + " bookies --wait 10m");
      // The other two now depend on the new volume.
      terminal.run("docker compose kill node-3");
      writer.finish();
    }
  }

  private void restartWithNewAddresses() {
    String addresses = "docker compose exec node-1 getent hosts node-1 node-2 node-3";
    String before = terminal.run(addresses);
    terminal.run("docker compose rm --stop --force node-1 node-2 node-3");
    // This container takes one of the free addresses.
    terminal.run(
        "docker run --detach --name %s --network %s_default --entrypoint sleep tallyring infinity"
            .formatted(NAME, NAME));
    terminal.run("docker compose up --wait");
    assertThat(terminal.run(addresses)).isNotEqualTo(before);
  }

  @ParameterizedTest
  @CsvSource({
    "deploy/compose/nodes.yaml:deploy/compose/nodes-open.yaml, node-1",
    "deploy/compose/compose.yaml, aggregator-1"
  })
  void theOtherComposeFilesStart(String files, String server) {
    String commands =
        Page.CONTAINERS
            .block("export COMPOSE_FILE")
            .replace("deploy/compose/nodes.yaml", files)
            .replace("node-1", server);

    assertThat(terminal.run(commands)).contains("64 of 64 writable");
  }
}
