package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.cli.config.ConfigSources;
import org.tallyring.cli.config.NodeConfig;
import org.tallyring.cli.config.ShardConfig;
import org.tallyring.cli.console.ExitCode;

final class InitReplicasTest {

  @TempDir Path directory;

  private Shell.Outcome init(String options) {
    return new Shell().run(("init|cluster|" + directory + "|--no-secure|" + options).split("\\|"));
  }

  private ConfigSources file(String name) {
    return new ConfigSources(directory.resolve(name + ".conf"), List.of(), Map.of());
  }

  @Test
  void fiveReplicasGetFiveVotersEvenIfThreeWouldSurviveAZone() {
    Shell.Outcome outcome = init("--nodes=h1,h2,h3,h4,h5|--zones=a,a,a,b,c|--replicas=5");

    assertThat(outcome.err()).contains("zone a has most of the ZooKeeper servers");
    ShardConfig shard = NodeConfig.read(file("node-5")).shard();
    assertThat(shard.replicas()).isEqualTo(5);
    assertThat(shard.zookeeper().servers()).hasSize(5);
  }

  @Test
  void separateProcessesGetFiveBookiesAndAWarningOnFewerHosts() {
    assertThat(init("--hosts=h1,h2,h3|--replicas=5").err()).contains("on five hosts");
    assertThat(directory.resolve("bookie-5.conf")).exists();
    assertThat(ShardConfig.read(file("shard-1")).replicas()).isEqualTo(5);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"--nodes=h1,h2,h3,h4|--replicas=5", "--bookies=4|--replicas=5", "--replicas=4"})
  void impossibleReplicasWriteNothing(String options) {
    Shell.Outcome outcome = init(options);

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    assertThat(outcome.err()).startsWith("tally: --replicas");
    assertThat(directory).isEmptyDirectory();
  }
}
