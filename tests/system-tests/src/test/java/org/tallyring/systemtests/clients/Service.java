package org.tallyring.systemtests.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.process.TallyProcess;

/**
 * A process that records through one library. It reads tab-separated commands, and prints a line
 * for each outcome that the library reports; see {@link JavaDriver}.
 */
final class Service {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final Set<String> OUTCOMES =
      Set.of("counted", "duplicate", "dropped", "failed", "in_doubt");

  final Library library;
  final String namespace;
  private final TallyProcess process;

  /** Each of these keys was incremented once, by 1. */
  private final List<String> keys = new ArrayList<>();

  Service(Library library, String namespace, TallyProcess process) {
    this.library = library;
    this.namespace = namespace;
    this.process = process;
  }

  void send(String... fields) {
    try {
      process.stdin().write((String.join("\t", fields) + "\n").getBytes(UTF_8));
      process.stdin().flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Increments new keys of the metric {@code clicks}, and returns them. */
  List<String> record(String command, String prefix, int count) {
    List<String> added = IntStream.range(0, count).mapToObj(i -> prefix + "-" + i).toList();
    added.forEach(key -> send(command, "clicks", key, "1", ""));
    keys.addAll(added);
    return added;
  }

  /** Returns once all earlier calls of the library have returned. */
  void ping() {
    call("ping", "pong");
  }

  /** Returns once all earlier increments have an outcome. */
  void flush() {
    call("flush", "flushed");
  }

  private void call(String command, String response) {
    long before = lines().stream().filter(response::equals).count();
    send(command);
    await(library + " to " + command)
        .pollInterval(Duration.ofMillis(20))
        .atMost(TIMEOUT)
        .until(() -> lines().stream().filter(response::equals).count() > before);
  }

  void awaitLine(String... fields) {
    process.awaitOutput(String.join("\t", fields) + "\n", TIMEOUT);
  }

  /** Ends the program without closing its client, and returns its standard error. */
  String exit() {
    send("exit");
    assertThat(awaitExit()).as(process.stderr()).isZero();
    return process.stderr();
  }

  /** Leaves standard input open, because the program exits normally at its end. */
  void sendSigterm() {
    ProcessHandle.of(process.pid()).orElseThrow().destroy();
  }

  int awaitExit() {
    return process.awaitExit(TIMEOUT);
  }

  List<String> lines() {
    return process.stdout().lines().toList();
  }

  /** The reported outcomes by key. Fails if an increment was reported twice. */
  Map<String, String> outcomes() {
    Map<String, String> outcomes = new HashMap<>();
    for (String line : lines()) {
      String[] fields = line.split("\t", -1);
      if (OUTCOMES.contains(fields[0])) {
        assertThat(outcomes.put(fields[1], fields[0])).as("%s: %s", library, line).isNull();
      }
    }
    return outcomes;
  }

  /** A fire-and-forget increment without a report must have counted. */
  void assertCountsMatchOutcomes(ClusterApi api) {
    Map<String, String> outcomes = outcomes();
    Map<String, Long> counts = api.counts(namespace, "clicks", keys);
    for (String key : keys) {
      String outcome = outcomes.getOrDefault(key, "counted");
      List<Long> allowed =
          switch (outcome) {
            case "counted", "duplicate" -> List.of(1L);
            case "in_doubt" -> List.of(0L, 1L);
            default -> List.of(0L);
          };
      assertThat(counts.get(key)).as("%s: %s was %s", library, key, outcome).isIn(allowed);
    }
  }
}
