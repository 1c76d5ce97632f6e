package org.tallyring.systemtests.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;

/** Runs the Python commands of the gRPC guide in the unpacked archive. */
@Tag(Tier.INTEGRATIONS)
final class GrpcPageIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void pythonStubsFromTheArchiveCallAServer() throws IOException {
    Prerequisites.require(
        script("python3 -c 'import grpc, grpc_tools.protoc'").awaitExit(TIMEOUT) == 0,
        "python3 has no grpcio-tools");
    Path unpacked = Files.createDirectory(processes.directory().resolve("unpacked"));
    TallyProcess tar = script("tar -xzf \"$ARCHIVE\" -C unpacked --strip-components=1");
    assertThat(tar.awaitExit(TIMEOUT)).as(tar.stderr()).isZero();

    Scenes scenes = Scenes.of("guides/grpc.md");
    assertThat(scenes.size()).isEqualTo(1);
    try (Standalone cluster = Standalone.start(processes)) {
      scenes.run(processes, unpacked, Map.of("TALLY_SERVER", cluster.address()));
    }
  }

  private static TallyProcess script(String text) throws IOException {
    Path file = Files.writeString(Files.createTempFile(processes.directory(), "run", ".sh"), text);
    return processes.startScript(
        file, processes.directory(), Map.of("ARCHIVE", BuildPaths.archive().toString()));
  }
}
