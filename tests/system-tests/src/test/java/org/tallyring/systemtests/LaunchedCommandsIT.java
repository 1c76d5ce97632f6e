package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/**
 * Runs one success and one failure of commands through the launcher of the unpacked distribution,
 * with the launcher's own JVM flags. Other tests bypass or replace those. A soak runs every
 * command.
 */
@Tag(Tier.INTEGRATIONS)
final class LaunchedCommandsIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /**
   * The arguments of a command's two runs, in shell syntax.
   *
   * @param failure passes the parser, so that the command itself reports the error
   */
  record Command(String name, String success, String failure) {

    /** A client command that fails because its server is down. */
    static Command client(String name, String arguments) {
      return new Command(name, arguments, arguments + " --server $CLOSED");
    }

    /** A command that would cost a cluster or a broker. Its help runs with the same JVM flags. */
    static Command costly(String name, String failure) {
      return new Command(name, "--help", failure);
    }

    @Override
    public String toString() {
      return name;
    }
  }

  /** Each needs only the data of {@link #unpackAndStart}. */
  private static final List<Command> COMMANDS =
      List.of(
          // It also runs as the cluster of this test.
          Command.costly("standalone", "--data clicks.csv --port $PORT"),
          new Command("replay", "clicks.csv --key product", "clicks.csv --key absent"),
          Command.costly("kafka", "--bootstrap $CLOSED --topic a --key a --from never"),
          Command.client("record", "lamp"),
          new Command("top", "", "--metric absent"),
          Command.client("trending", ""),
          Command.client("anomalies", ""),
          Command.client("rank", "desk"),
          Command.client("ranking", ""),
          Command.client("total", ""),
          Command.client("count", "desk"),
          Command.client("series", "desk"),
          Command.client("cohorts", ""),
          Command.client("funnel", "clicks,clicks"),
          Command.client("export", "--format parquet --to exported"),
          Command.client("archives", "list"),
          Command.client("namespace", "list"),
          Command.client("metric", "list"),
          Command.client("key", "delete desk --dry-run"),
          Command.client("threshold", "list"),
          Command.client("webhook", "list"),
          Command.client("incidents", ""),
          Command.client("snapshot", "create monday"),
          Command.client("backup", "--to incremental --incremental"),
          new Command("backups", "check full", "check absent"),
          Command.client("restore", "full --replace --yes"),
          Command.client("status", ""),
          Command.client("events", "--key desk"),
          Command.client("shards", ""),
          Command.client("ranges", ""),
          Command.client("usage", ""),
          Command.client("drain", "shard-1 --cancel"),
          Command.client("bookies", ""),
          Command.costly("cluster", "set --replicas 5"),
          Command.client("rebalance", "--dry-run"),
          Command.client("verify", ""),
          Command.client("repair", ""),
          Command.client("upgrade", "finalize"),
          Command.client("log", "0"),
          new Command(
              "bench",
              "--server $TALLY_SERVER --seconds 1 --warm-up 0 --rate 100 --keys 10",
              "--server $CLOSED"),
          new Command(
              "token", "create --role read:shop --file callers", "revoke absent --file clicks.csv"),
          new Command("init", "security tls --hosts 127.0.0.1", "cluster program"),
          Command.costly("node", "--config absent.conf"),
          Command.costly("zookeeper", "--config absent.conf"),
          Command.costly("bookie", "--config absent.conf"),
          Command.costly("shard-server", "--config absent.conf"),
          Command.costly("aggregator", "--config absent.conf"),
          new Command("completion", "", "surplus"),
          new Command("help", "top", "absent"),
          new Command("version", "", "surplus"));

  @RegisterExtension static final Processes processes = new Processes();

  private static int port;

  @BeforeAll
  static void unpackAndStart() throws IOException {
    // Nothing listens on the offset 10.
    port = Ports.base(0, 1, 10, 20);
    succeed(
        """
        mkdir program shims
        tar -xzf "$ARCHIVE" -C program --strip-components=1
        printf 'product\\nchair\\n' >clicks.csv
        # Instead of a slow dump, the launcher gets the class-data archive of the other tests.
        # The JVM accepts it if the jars have the same times. The failed dump reveals its name.
        echo 'exit 1' >shims/nice
        chmod +x shims/nice
        (cd program; for jar in tally.jar lib/*; do touch -r "$BUILT/$jar" "$jar"; done)
        tally top --help
        until lock=$(compgen -G 'program/*.jsa.part'); do sleep 0.1; done
        ln -s "$CLASS_DATA" "${lock%.part}"
        """);
    start("exec tally standalone --port $PORT --data data --shards 1 --ranges 1")
        .awaitOutput("tallyring is ready", TIMEOUT);
    succeed("tally record desk; tally backup --to full");
  }

  @Test
  void everyCommandIsCovered() throws IOException {
    assertThat(
            Pattern.compile("(?m)^  ([a-z][a-z-]*)(, [a-z]+)*  ")
                .matcher(succeed("tally help"))
                .results()
                .map(line -> line.group(1)))
        .containsExactlyInAnyOrderElementsOf(COMMANDS.stream().map(Command::name).toList());
  }

  /** One command for each set of JVM flags in the launcher. */
  static Stream<Command> commands() {
    String flagSets = "standalone|node|shard-server|bookie|export|backup|restore|bench|top|init";
    return COMMANDS.stream().filter(command -> Tier.isSoak() || command.name().matches(flagSets));
  }

  @ParameterizedTest
  @MethodSource("commands")
  void aCommandSucceedsAndFailsWithoutAStackTrace(Command command) throws IOException {
    TallyProcess failing = start("exec tally " + command.name() + " " + command.failure());
    assertThat(failing.awaitExit(TIMEOUT)).as(failing.stderr()).isIn(1, 2);
    assertThat(failing.stderr()).matches("(tally: .*\n)+");

    succeed("exec tally " + command.name() + " " + command.success());
  }

  /** Cron, systemd and many containers have no locale, or one that is not installed. */
  @Test
  void anArgumentIsUtf8WithoutALocale() throws IOException {
    assertThat(
            succeed(
                """
                LC_ALL=C tally record café
                env -u LC_ALL -u LC_CTYPE LANG=xx_XX.UTF-8 tally record café
                LC_ALL=C.UTF-8 tally count café --output tsv
                """))
        .endsWith("café\t2\n");
  }

  @Test
  void anArgumentThatJavaCannotDecodeIsRejected() throws IOException {
    TallyProcess record =
        start("LC_ALL=C ${JAVA_HOME:+$JAVA_HOME/bin/}java -jar program/tally.jar record thé");

    assertThat(record.awaitExit(TIMEOUT)).isEqualTo(2);
    assertThat(record.stderr()).contains("set LC_ALL to an installed UTF-8 locale");
  }

  /** The JVM also rejects a valid archive, for example if the heap is larger than 32 GB. */
  @Test
  void aRejectedClassDataArchiveIsSilentAndTheUsersLogIsNot() throws IOException {
    TallyProcess version =
        start(
            "TALLY_HEAP=40g TALLY_JAVA_OPTS='-XX:+UseSerialGC -Xms16m -Xlog:gc:stderr:none' tally version");

    assertThat(version.awaitExit(TIMEOUT)).isZero();
    assertThat(version.stderr().lines().filter(line -> !line.startsWith("GC(")))
        .containsExactly("Using Serial");
  }

  /** Returns the standard output of a script. */
  private static String succeed(String script) throws IOException {
    TallyProcess process = start(script);
    assertThat(process.awaitExit(TIMEOUT)).as(process.stdout() + process.stderr()).isZero();
    assertThat(process.stderr()).doesNotContain("WARNING", "Exception", "\tat ");
    return process.stdout();
  }

  private static TallyProcess start(String script) throws IOException {
    Path directory = processes.directory();
    String prelude = "set -eu; unset TALLY_JAVA_OPTS; PATH=$PWD/shims:$PWD/program/bin:$PATH\n";
    return processes.startScript(
        Files.writeString(Files.createTempFile(directory, "script", ".sh"), prelude + script),
        directory,
        Map.of(
            "ARCHIVE", BuildPaths.archive().toString(),
            "BUILT", Objects.requireNonNull(BuildPaths.jar().getParent()).toString(),
            "CLASS_DATA", classDataArchive(),
            "PORT", Integer.toString(port),
            "TALLY_SERVER", "127.0.0.1:" + port,
            "CLOSED", "127.0.0.1:" + (port + 10)));
  }

  private static String classDataArchive() {
    String flag = "-XX:SharedArchiveFile=";
    return Processes.startOptions(BuildPaths.jar()).stream()
        .filter(option -> option.startsWith(flag))
        .map(option -> option.substring(flag.length()))
        .findFirst()
        .orElse("absent.jsa");
  }
}
