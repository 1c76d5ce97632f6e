package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.testkit.Tier;

/** Tests the launcher script {@code bin/tally} with a stub for {@code java}. */
@Tag(Tier.INTEGRATIONS)
final class LauncherIT {

  /** A stub that takes 10 s to dump a class-data archive, unless the test cancels it. */
  private static final String JAVA =
      """
      #!/bin/sh
      case $* in
        *-Xshare:dump*)
          : >"$JAVA_HOME/archiving"
          for i in $(seq 200); do
            [ -e "$JAVA_HOME/enough" ] && exit 1
            sleep 0.05
          done
          : >"$JAVA_HOME/archived" ;;
        *)
          until [ -e "$JAVA_HOME/archiving" ]; do sleep 0.05; done
          echo answered ;;
      esac
      """;

  @TempDir private Path directory;

  private Path write(String name, String text) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  @Test
  void outputEndsWithoutWaitingForTheBackgroundClassDataDump() throws Exception {
    assertThat(write("java/bin/java", JAVA).toFile().setExecutable(true)).isTrue();
    write("java/release", "JAVA_VERSION=\"25.0.1\"\n");
    write("tally.jar", "");
    write("lib/any.jar", "");
    String script = Files.readString(Path.of("../deploy/bin/tally"));
    ProcessBuilder command = new ProcessBuilder("sh", write("bin/tally", script).toString(), "top");
    command.environment().put("JAVA_HOME", directory.resolve("java").toString());
    command.environment().remove("TALLY_CONTAINER");
    command.environment().remove("TALLY_JAVA_OPTS");
    Process process = command.redirectErrorStream(true).start();
    try {
      // Reads to EOF, which comes only when no process holds the pipe open.
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(output).isEqualTo("answered\n");
      assertThat(directory.resolve("java/archived")).doesNotExist();
    } finally {
      write("java/enough", "");
    }
    assertThat(process.waitFor()).isZero();
  }

  @Test
  void tallyHeapKeepsTheOtherFlagsAndAServerAlwaysExitsOnOutOfMemory() throws Exception {
    assertThat(launchShard("TALLY_HEAP", "4g"))
        .containsSubsequence("-XX:MaxInlineLevel", "-Xmx4g", "-XX:+ExitOnOutOfMemoryError")
        .doesNotContainPattern("-Xmx4g.*-Xmx");
    assertThat(launchShard("TALLY_JAVA_OPTS", "-Xmx2g"))
        .contains(":stderr -Xmx2g -XX:+ExitOnOutOfMemoryError");
    assertThat(launchShard("TALLY_HEAP", "4"))
        .isEqualTo("tally: TALLY_HEAP: 4 (expected: a size such as 512m or 4g)\n");
  }

  @Test
  void capsTheYoungGenerationOfALargeHeapInAContainer() throws Exception {
    String cap = "-XX:MaxNewSize=192m";
    write("cgroup/cpu.max", "250000 100000\n");
    write("meminfo", "MemTotal:       16777216 kB\nMemFree:            1024 kB\n");
    // 65% of 3 GiB is less than 2 GiB.
    write("cgroup/memory.max", (3L << 30) + "\n");
    assertThat(launchShard("TALLY_HEAP", "")).doesNotContain("MaxNewSize");
    assertThat(launchShard("TALLY_HEAP", "2g")).contains(cap);
    write("cgroup/memory.max", "max\n");
    assertThat(launchShard("TALLY_HEAP", "")).contains(cap);
    write("cgroup/memory.max", (4L << 30) + "\n");
    assertThat(launchShard("TALLY_HEAP", "")).contains("-XX:MaxRAMPercentage=65", cap);
    assertThat(launchShard("TALLY_HEAP", "1g")).doesNotContain("MaxNewSize");
    assertThat(launchShard("TALLY_JAVA_OPTS", "-Xmx4g")).doesNotContain("MaxNewSize");

    Files.delete(directory.resolve("cgroup/memory.max"));
    write("cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
    assertThat(launchShard("TALLY_HEAP", "")).contains(cap);
    write("meminfo", "MemTotal:        2097152 kB\n");
    assertThat(launchShard("TALLY_HEAP", "")).doesNotContain("MaxNewSize");
  }

  @Test
  void rejectsAnOlderJavaAndGivesANewerOneOnlyTheFlagsThatItSupports() throws Exception {
    String unsafe = "--sun-misc-unsafe-memory-access=allow";
    assertThat(launchShard("24.0.2", "TALLY_HEAP", "1g"))
        .startsWith("tally: java: 24.0.2 in ")
        .endsWith("(expected: 25 or later; set JAVA_HOME to one)\n");
    assertThat(launchShard("25", "TALLY_HEAP", "1g")).contains(unsafe);
    assertThat(launchShard("26", "TALLY_HEAP", "1g")).contains("-jar").doesNotContain(unsafe);
  }

  private String launchShard(String variable, String value) throws Exception {
    return launchShard("25.0.1", variable, value);
  }

  /** The output of the launcher, with a JVM that prints its arguments. */
  private String launchShard(String java, String variable, String value) throws Exception {
    assertThat(write("java/bin/java", "#!/bin/sh\necho \"$@\"\n").toFile().setExecutable(true))
        .isTrue();
    write("java/release", "JAVA_VERSION=\"" + java + "\"\n");
    write("tally.jar", "");
    write("lib/any.jar", "");
    String script =
        Files.readString(Path.of("../deploy/bin/tally"))
            .replace("/sys/fs/cgroup", directory.resolve("cgroup").toString())
            .replace("/proc/meminfo", directory.resolve("meminfo").toString());
    ProcessBuilder shard =
        new ProcessBuilder("sh", write("bin/tally", script).toString(), "shard-server");
    shard.environment().keySet().removeIf(name -> name.startsWith("TALLY_"));
    // No class-data archive is made in a container.
    shard.environment().put("TALLY_CONTAINER", "1");
    shard.environment().put("JAVA_HOME", directory.resolve("java").toString());
    shard.environment().put(variable, value);
    Process process = shard.redirectErrorStream(true).start();
    return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }
}
