package org.tallyring.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.cli.config.ShardConfig;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.server.StandaloneOptions;

final class UsageTest {

  private final Shell shell = new Shell();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "no-such-command",
        "top -k 0",
        "top -k 1001",
        "top -k ten",
        "top --window decade",
        "top --last 24h --align left",
        "top --window day --align around",
        "top --last 24h --at 0000-12-31",
        "top --window day --at +999999999-01-01T00:00:00Z",
        "top --start 2012-07-04 --window day",
        "top --order up",
        "ranking --page-size 0",
        "ranking -k 5",
        "cohorts --step all",
        "funnel",
        "funnel view",
        "funnel view,Cart",
        "funnel view,cart --metric view",
        "funnel view,cart --steps view,cart",
        "shards --output csv",
        "export --format csv --to x --where country",
        "export --format csv --to x --where clicks>=5",
        "top --at yesterday",
        "top --last 24h --window day",
        "top --last 24h --window all",
        "top --last 0s",
        "top --last 0ms",
        "top --last 10y",
        "top --last 401d",
        "count k --last 24h --window day",
        "series k --step decade",
        "series k --step all",
        "metric create m --strategy fixed_window --bucket ten",
        "metric create m --strategy morris --bucket 10s",
        "metric create m --bucket 10s",
        "namespace set shop",
        "namespace set shop --max-rate 0",
        "namespace set shop --max-keys many",
        "namespace create shop --max-bytes-in-flight -1",
        "namespace set shop --max-memory 0MiB",
        "namespace set shop --max-memory MiB",
        "namespace set shop --max-memory 200MB",
        "namespace set shop --max-memory 16777217TiB",
        "threshold set r --limit 1",
        "threshold set r --last 5m --window day --limit 1",
        "threshold set r --last 0s --limit 1",
        "threshold set r --last 10y --limit 1",
        "threshold set r --last 5m",
        "series k --start 2012-07-04 --last 1h",
        "series k --start yesterday",
        "series k --last 10y",
        "series k --start +292278994-08",
        "top --output xml",
        "top --server localhost",
        "top --namespace Shop",
        "top --metric _x",
        "top --no-such-option",
        "top --include Views",
        "top --where views",
        "top --where views>=ten",
        "top --score views",
        "top --score 0.1234567*views",
        "rank",
        "rank k --neighbors 101",
        "rank k --neighbors -1",
        "rank k --window decade",
        "rank k l --neighbors 1",
        "rank k l --by country",
        "rank --by country",
        "rank --value DE",
        "rank k --by country --value DE",
        "trending -k 0",
        "trending --min-count 0",
        "trending --baseline-hours 169",
        "trending --last 1h",
        "count",
        "count k --from f",
        "record",
        "record k --delta 0",
        "record k --delta one",
        "record k --time noon",
        "record k --event-id 0x0",
        "namespace",
        "namespace create",
        "namespace create Shop",
        "namespace create shop --metrics a,B",
        "namespace create shop --lateness 60",
        "namespace create shop --retention hour",
        "namespace create shop --retention week=7d",
        "namespace create shop --retention hour=1d,hour=2d",
        "namespace create shop --retention hour=1w",
        "namespace create shop --event-id-horizon 2",
        "namespace delete default",
        "metric create a.b",
        "metric create m --strategy count_min",
        "metric create m --base 2",
        "metric create m --strategy morris --horizon 1m",
        "metric create m --strategy morris --base two",
        "metric create m --strategy sliding_window",
        "metric create m --strategy sliding_window --horizon 60",
        "metric swap m",
        "metric swap a.b --strategy morris",
        "metric describe a.b",
        "replay f --format items --user u",
        "record k --user a\tb",
        "bench --rate -1",
        "bench --rate fast",
        "bench --seconds 0",
        "bench --warm-up -1",
        "bench --keys 0",
        "bench --skew 5",
        "bench --threads 0",
        "bench --connections 0",
        "bench --callers 0",
        "bench --callers 1001",
        "bench --callers 2 --unary",
        "bench --callers 2 --threads 2",
        "bench --depth 2",
        "bench --unary --depth 0",
        "bench --readers -1",
        "bench --watchers -1",
        "bench --read-rate -1",
        "bench -k 1001",
        "bench --sampling 0",
        "bench --metrics Views",
        "bench --namespace Shop",
        "bench --output xml",
        "bench --metrics-url http://localhost/metrics",
        "bench --server localhost",
        "bench --server localhost:1 --heap 1g",
        "bench --server localhost:1 --ranges 8",
        "bench --ranges 48",
        "bench --server localhost:1 --secure",
        "bench --server localhost:1 --token-file no-such-file",
        "bench --token-file some.token",
        "bench --ca ca.pem",
        "bench --server localhost:1 --metrics-url localhost:1",
        "bench --server localhost:1 --metrics-url localhost/metrics",
        "standalone --shards 0",
        "standalone --shards 17",
        "standalone --ranges 0",
        "standalone --ranges 48",
        "standalone --ranges 8192",
        "standalone --port 65536",
        "standalone --data /dev/null/data",
        "standalone --demo --data /dev/null/data",
        "shard-server --config /no/such/file",
        "shard-server --set shard.port",
        "shard-server --set shard.port=0 --set shard.prot=7071",
        "init",
        "init cluster",
        "init cluster d --shards 0",
        "init cluster d --bookies 1",
        "init cluster d --zookeepers 2",
        "init cluster d --aggregators 0",
        "init cluster d --port 65300",
        "init cluster d --hosts a,,b",
        "init cluster d --hosts a,a",
        "init cluster d --hosts a,localhost",
        "init cluster d --hosts a:7070",
        "init cluster d --shards 20",
        "init certificate d",
        "token create",
        "token create --role fly:shop",
        "token create --role write",
        "token create --role read:Shop",
        "token create a/b --role read:*",
        "token create --role read:* --until tomorrow",
        "token list --file /no/such/file",
        "token revoke nobody --file /no/such/file",
        "top --token-file /no/such/file",
        "top --cert /no/such/file",
        "top --cert-key /no/such/file --ca /no/such/file",
        "replay",
        "replay f --key a --metric m --metric-column c",
        "replay f --key a --format xml",
        "replay f --key a --delimiter ab",
        "replay f --key a --time-format iso",
        "replay f --key a --time t --time-format jj",
        "replay f --key a --time t --time-format dd/mm/yyyy",
        "top --timeout soon",
        "top --timeout 0s",
        "replay f --key a --deadline soon",
        "replay f --key a --deadline 0s",
        "replay f --format combined --key a",
        "replay f --format items --event-id a",
        "replay f --format items --delimiter ;",
        "drain",
        "rebalance shard-2",
      })
  void usageErrorPrintsOneLineAndExitsWith2(String commandLine) {
    Shell.Outcome outcome = shell.run(words(commandLine));

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.WRONG_USAGE);
    assertThat(outcome.out()).isEmpty();
    assertThat(outcome.errLines()).singleElement().asString().startsWith("tally: ");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--help",
        "standalone --help",
        "replay --help",
        "record --help",
        "top -h",
        "count --help",
        "rank --help",
        "trending --help",
        "series --help",
        "ranking --help",
        "cohorts --help",
        "funnel --help",
        "shards --help",
        "ranges --help",
        "drain --help",
        "rebalance --help",
        "namespace --help",
        "namespace create --help",
        "metric create --help",
        "metric swap --help",
        "metric list --help",
        "bench --help",
        "shard-server --help",
        "init --help",
        "init cluster --help",
        "init security --help",
        "init certificate --help",
        "token --help",
        "token create --help",
        "completion --help",
      })
  void helpShowsExamplesAndExitsWith0(String commandLine) {
    Shell.Outcome outcome = shell.run(words(commandLine));

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    assertThat(outcome.out()).contains("Usage: tally").contains("Examples:");
    assertThat(outcome.err()).isEmpty();
  }

  @Test
  void theVersionIsShown() {
    assertThat(shell.run("--version").out()).startsWith("tally ");
    assertThat(shell.run("version")).isEqualTo(shell.run("--version"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "top", "namespace", "namespace create"})
  void helpCommandMatchesTheHelpOption(String command) {
    Shell.Outcome outcome = shell.run(words("help " + command));

    assertThat(outcome).isEqualTo(shell.run(words(command + " --help")));
    assertThat(outcome.exitCode()).isEqualTo(ExitCode.DONE);
  }

  @ParameterizedTest
  @CsvSource({
    "recrod x,        unknown command: recrod (did you mean record?); see tally --help",
    "help toop,       unknown command: toop (did you mean top?); see tally --help",
    "namespace crate, unknown command: crate (did you mean create?); see tally namespace --help",
    "top --windw all, unexpected argument: --windw (did you mean --window?); see tally top --help",
  })
  void suggestsACorrectionForAMisspeltCommandOrOption(String commandLine, String message) {
    assertThat(shell.run(words(commandLine)).err()).isEqualTo("tally: " + message + "\n");
  }

  @Test
  void everyCommandIsListedWithAWholeSentence() {
    List<String> lines = shell.run("--help").outLines();
    List<String> commands =
        lines.subList(lines.indexOf("Commands:") + 1, lines.indexOf("Examples:") - 1);
    // A command is indented by two columns, and its continuation lines by more.
    String list = String.join("\n", commands).replaceAll("\n {4,}", " ");

    assertThat(list)
        .containsSubsequence(
            "Start and record:", "  replay, import ", "Query:", "  top ", "Deploy:", "  node ");
    assertThat(list.lines().filter(line -> line.startsWith(" ")))
        .hasSizeGreaterThan(20)
        .allMatch(line -> line.endsWith("."));
  }

  @Test
  void importIsAnotherNameOfReplay() {
    assertThat(shell.run("import", "--help").out()).startsWith("Usage: tally replay");
  }

  @Test
  void longExamplesAreNotWrapped() {
    assertThat(shell.run("series", "--help").outLines())
        .contains(
            "  tally series sku-17 --metric purchases --step day --start 2012-07-01 --end"
                + " 2012-08-01");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "top",
        "count k",
        "rank k",
        "trending",
        "series k",
        "shards",
        "ranges",
        "drain shard-2",
        "rebalance --dry-run",
        "namespace list",
        "namespace describe",
        "namespace delete shop",
        "metric create m",
        "metric swap m --strategy morris",
        "metric list",
        "metric describe m",
        "bench",
      })
  void failsFastIfTheServerIsUnreachable(String commandLine) throws IOException {
    Shell.Outcome outcome = shell.run(words(commandLine + " --server " + closedPort()));

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(outcome.errLines())
        .singleElement()
        .asString()
        .startsWith("tally: cannot reach 127.0.0.1:")
        .contains("tally standalone");
  }

  /** The kernel accepts the connections, but the server never responds. */
  @ParameterizedTest
  @ValueSource(strings = {"top", "shards", "events", "verify"})
  void reportsATimeoutIfTheServerDoesNotRespond(String command) throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + silent.getLocalPort();
      Shell.Outcome outcome = shell.run(command, "--timeout", "300ms", "--server", address);

      assertThat(outcome.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(outcome.err())
          .isEqualTo(
              "tally: no response from "
                  + address
                  + " within 300ms; it may be overloaded: retry, or raise --timeout\n");
    }
  }

  @Test
  void failsFastIfTheServerIsNotTallyring() throws Exception {
    try (ServerSocket web = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      Thread responder = new Thread(() -> respondWithBadRequest(web), "web-server");
      responder.start();

      Shell.Outcome outcome = shell.run("top", "--server", "127.0.0.1:" + web.getLocalPort());

      assertThat(outcome.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(outcome.errLines())
          .singleElement()
          .asString()
          .startsWith("tally: cannot connect to 127.0.0.1:");
      web.close();
      responder.join();
    }
  }

  private static void respondWithBadRequest(ServerSocket web) {
    while (!web.isClosed()) {
      try (Socket socket = web.accept()) {
        socket.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(US_ASCII));
      } catch (IOException e) {
        // The client has disconnected, or the test is over.
      }
    }
  }

  @Test
  void replayStopsRetryingAtItsDeadline() throws IOException {
    long startNanos = System.nanoTime();
    Shell.Outcome outcome =
        shell.runWithInput(
            "key\nk\n", words("replay - --key key --deadline 1s --server " + closedPort()));

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.FAILED);
    // Holds even if the first attempt is slow on a busy machine.
    assertThat(outcome.errLines())
        .hasSize(2)
        .allSatisfy(line -> assertThat(line).contains("cannot reach"));
    assertThat(outcome.errLines().get(0)).endsWith("(retrying for 1s)");
    assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
        .isGreaterThan(Duration.ofSeconds(1));
  }

  @Test
  void aFileThatCannotBeOpenedIsAFailureBeforeAnythingIsSent() {
    Shell.Outcome outcome = shell.run("replay", "/no/such/file", "--key", "key");

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(outcome.err()).isEqualTo("tally: cannot read /no/such/file: no such file\n");
  }

  @Test
  void rolesAreStartedWithTheirConfiguration() {
    assertThat(
            shell
                .run(
                    words(
                        "standalone --data d --shards 2 --ranges 8 --port 8080 --journal-retention"
                            + " 7d --reserve-bytes 1000000000 --sites http://localhost:3000 --demo"))
                .exitCode())
        .isEqualTo(ExitCode.DONE);
    assertThat(
            shell
                .run(
                    "shard-server",
                    "--config",
                    Path.of("..", "deploy", "conf", "shard-server.conf").toString())
                .exitCode())
        .isEqualTo(ExitCode.DONE);

    assertThat(shell.started)
        .hasSize(2)
        .startsWith(
            new StandaloneOptions(
                Path.of("d"),
                2,
                8,
                null,
                8080,
                Duration.ofDays(7),
                1_000_000_000,
                Set.of("http://localhost:3000"),
                0,
                false,
                true));
    assertThat(shell.started.get(1))
        .isInstanceOfSatisfying(
            ShardConfig.class, config -> assertThat(config.id()).isEqualTo("shard-1"));
  }

  @Test
  void demoHasItsOwnDirectory(@TempDir Path newHome) {
    String home = System.getProperty("user.home");
    System.setProperty("user.home", newHome.toString());
    try {
      shell.run("standalone");
      shell.run("standalone", "--demo");
    } finally {
      System.setProperty("user.home", home);
    }

    assertThat(shell.started)
        .extracting(options -> ((StandaloneOptions) options).data())
        .containsExactly(
            newHome.resolve(".tallyring/standalone"), newHome.resolve(".tallyring/demo"));
  }

  @Test
  void demoRunsWithoutAHomeDirectory() throws IOException {
    String home = System.getProperty("user.home");
    System.setProperty("user.home", "/dev/null");
    try {
      assertThat(shell.run("standalone").exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
      assertThat(shell.run("standalone", "--demo").exitCode()).isEqualTo(ExitCode.DONE);
    } finally {
      System.setProperty("user.home", home);
    }

    Path data = ((StandaloneOptions) shell.started.get(0)).data();
    assertThat(data).isEmptyDirectory();
    Files.delete(data);
  }

  private static String closedPort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "127.0.0.1:" + socket.getLocalPort();
    }
  }

  private static String[] words(String commandLine) {
    List<String> words = Arrays.stream(commandLine.split(" ")).filter(w -> !w.isEmpty()).toList();
    return words.toArray(String[]::new);
  }
}
