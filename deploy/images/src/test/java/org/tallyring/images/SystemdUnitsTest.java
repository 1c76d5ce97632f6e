package org.tallyring.images;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SystemdUnitsTest {

  /** ProtectSystem=strict mounts every disk read-only, whatever the configuration names. */
  @ParameterizedTest
  @ValueSource(strings = {"node", "bookie", "zookeeper", "shard"})
  void aServerMayStoreItsDataOnAnotherDisk(String role) throws IOException {
    Path unit =
        BuildFiles.deploy().resolve("archive/src/debian/systemd/tallyring-" + role + "@.service");

    assertThat(Files.readAllLines(unit))
        .contains("User=tallyring", "ProtectSystem=full")
        .doesNotContain("ProtectSystem=strict");
  }

  @ParameterizedTest
  @ValueSource(strings = {"node", "bookie", "zookeeper", "shard", "aggregator"})
  void aStopDuringTheStartIsNoFailure(String role) throws IOException {
    Path unit =
        BuildFiles.deploy().resolve("archive/src/debian/systemd/tallyring-" + role + "@.service");

    assertThat(Files.readAllLines(unit)).contains("SuccessExitStatus=143");
  }

  @ParameterizedTest
  @ValueSource(strings = {"postinst configure", "postrm abort-upgrade"})
  @EnabledOnOs(OS.LINUX)
  void anUpgradeReplacesNoJarUnderARunningServer(String end, @TempDir Path root)
      throws IOException, InterruptedException {
    // The stubs keep the scripts from changing this machine.
    String script =
        """
        cd "$DPKG_ROOT"
        mkdir -p run/systemd/system bin
        for stub in adduser install chgrp chmod; do ln -s /bin/true "bin/$stub"; done
        cat >bin/systemctl <<'STUB'
        #!/bin/sh
        case $1 in
          list-units) echo 'tallyring-node@2.service loaded active running Tallyring node 2' ;;
          stop | start) echo "$@" ;;
        esac
        STUB
        chmod +x bin/systemctl
        PATH=$PWD/bin:$PATH
        sh "$0/preinst" upgrade
        sh "$0/postrm" upgrade
        echo unpacked
        sh "$0"/$1
        sh "$0/postinst" configure
        """;
    ProcessBuilder shell =
        new ProcessBuilder(
                "sh",
                "-ec",
                script,
                BuildFiles.deploy()
                    .resolve("archive/src/debian/control")
                    .toAbsolutePath()
                    .toString(),
                end)
            .redirectErrorStream(true);
    shell.environment().put("DPKG_ROOT", root.toString());
    Process upgrade = shell.start();

    assertThat(upgrade.inputReader().lines())
        .containsExactly(
            "stop tallyring-backup.s* tallyring-verify.s* tallyring-node@2.service",
            "unpacked",
            "start tallyring-node@2.service");
    assertThat(upgrade.waitFor()).isZero();
  }
}
