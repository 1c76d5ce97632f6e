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
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/**
 * Installs the Debian package, and runs its units. That changes the whole machine, so it never runs
 * on this one.
 */
@Tag(Tier.SOAK)
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class DebianPackageIT {

  private static final String PACKAGE =
      "./deploy/archive/target/tallyring-" + Page.VERSION + ".deb";

  @RegisterExtension static final Processes processes = new Processes();

  private final Terminal terminal;
  private boolean ownsMachine;

  DebianPackageIT() throws IOException {
    terminal = new Terminal(processes);
  }

  @BeforeEach
  void requireDisposableMachine() {
    assumeTrue(
        !Terminal.MACHINE.isEmpty()
            && terminal.succeeds(
                "[ -d /run/systemd/system -a ! -e /etc/tallyring -a ! -e /var/lib/tallyring -a -f %s ]"
                    .formatted(PACKAGE)),
        "containers.machine is not a new machine with systemd and the package; see \"Containers and packages\" in CONTRIBUTING.md");
    ownsMachine = true;
    // One machine stands for the manual's three hosts, and its user is root.
    terminal.run(
        """
        for host in 1 2 3; do ip address replace 10.0.0.$host/32 dev lo; done
        sudo() { "$@"; }
        export PATH=${PATH#*:} DEBIAN_FRONTEND=noninteractive
        """);
  }

  @AfterEach
  void purge() {
    try (terminal) {
      if (ownsMachine) {
        terminal.run("apt-get purge --yes tallyring\nrm -rf /etc/tallyring /var/lib/tallyring");
        assertThat(terminal.run("find /etc/systemd -name 'tallyring-*'")).isEmpty();
        assertThat(terminal.run("systemctl list-units --failed --no-legend 'tallyring-*'"))
            .isEmpty();
      }
    }
  }

  @Test
  void nodesKeepEveryCountThroughAPackageUpgrade() throws Exception {
    terminal.run(Page.INSTALL.block("apt install"));
    terminal.awaitSuccess(
        "journalctl --unit tallyring-node@1 | grep 'Waiting for a ZooKeeper quorum'");
    terminal.run("systemctl stop tallyring-node@1");
    assertThat(terminal.run("systemctl show --property Result tallyring-node@1"))
        .isEqualTo("Result=success\n");

    terminal.run("systemctl enable --now tallyring-node@{1,2,3}");
    terminal.awaitSuccess(Page.INSTALL.block("sudo tally status"));
    terminal.run(
        "export TALLY_SERVER=10.0.0.1:7070 TALLY_CA=/etc/tallyring/security/ca.pem TALLY_TOKEN_FILE=/etc/tallyring/security/admin.token");
    // The checkout's program, because the upgrade replaces the jars of the installed one.
    try (SteadyWriter writer = new SteadyWriter(terminal, "deploy/bin/tally")) {
      terminal.run("apt install --reinstall --yes " + PACKAGE);
      writer.awaitProgress();
      writer.finish();
    }
  }

  @Test
  void separateUnitsFormAClusterOnOneMachine() {
    terminal.run("apt install " + PACKAGE);
    terminal.run(Page.INSTALL.block("tallyring-zookeeper@1"));

    terminal.awaitSuccess(
        "tally status --ca /etc/tallyring/security/ca.pem --token-file /etc/tallyring/security/admin.token");
    assertThat(terminal.run("systemctl show --property After tallyring-shard@3"))
        .contains("tallyring-zookeeper@1.service", "tallyring-bookie@1.service");
  }
}
