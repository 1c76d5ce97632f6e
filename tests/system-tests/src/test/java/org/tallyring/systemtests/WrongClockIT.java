package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.ShiftedClock;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/** Steps the wall clock of a real standalone. */
@Tag(Tier.INTEGRATIONS)
final class WrongClockIT {

  private static final int KEYS = 200;
  private static final String SHOP = "/v1/namespaces/shop";
  private static final Duration YEAR = Duration.ofDays(365);

  @RegisterExtension static final Processes processes = new Processes();

  private final int port = Ports.base(0, 1, 2, 3, 20);
  private final ClusterApi api = new ClusterApi("127.0.0.1:" + port);
  private final Tally tally = new Tally(processes, "127.0.0.1:" + port);
  private final Path shiftFile = processes.directory().resolve("shift");

  @BeforeAll
  static void compileLibrary() {
    ShiftedClock.compile(processes);
  }

  @AfterEach
  void disconnect() {
    api.close();
  }

  @Test
  void aStepInEitherDirectionLosesNothing() throws IOException {
    TallyProcess server = start("steps");
    createShop();
    Instant old = Instant.now().minus(Duration.ofDays(60));
    Instant recent = Instant.now().minus(Duration.ofDays(2));
    write("old", ",\"time\":\"" + old + "\"");
    write("old", ",\"time\":\"" + recent + "\"");
    write("views", "");
    assertThat(order("1")).isEqualTo(KEYS);

    shift(YEAR);
    assertThat(call("2s")).isEqualTo(KEYS);
    awaitStatus("CLOCK_JUMPED");
    server.kill9();
    server = start("steps");
    write("views", "");
    shift(Duration.ZERO);
    write("views", "");

    awaitTotal("old", "window=all", 2 * KEYS);
    awaitTotal("old", "window=day&at=" + old, KEYS);
    awaitTotal("old", "window=hour&at=" + recent, KEYS);
    awaitTotal("views", "last=1h", 2 * KEYS);
    awaitTotal("views", "window=all", 3 * KEYS);
    assertThat(order("1")).isZero();
    assertThat(call("2s")).isEqualTo(KEYS);
    await().pollInterval(Duration.ofSeconds(3)).until(() -> call("2s") == KEYS);
    awaitStatus(2 * KEYS + " increments were accepted while the clock was ahead");

    shift(Duration.ofHours(-1));
    assertThat(call("10m")).isZero();
    assertThat(order("1")).isZero();
    awaitStatus("CLOCK_STEPPED_BACK");

    shift(Duration.ofDays(3));
    write("views", "");
    awaitTotal("views", "last=1h&at=" + Instant.now().plus(Duration.ofDays(3)), KEYS);
    assertThat(tally.run("verify").exitCode()).isZero();
    server.kill9();
  }

  @Test
  void repairsAClusterThatWasCreatedWhileItsClockWasAhead() throws IOException {
    shift(YEAR);
    TallyProcess server = start("repair");
    createShop();
    Instant before = Instant.now();
    write("views", "");
    order("1");
    shift(Duration.ZERO);
    server.kill9();
    server = start("repair");
    awaitStatus("JOURNAL_AHEAD");

    assertThat(tally.run("repair", "--time").stderr()).contains("4 of 4 ranges returned");

    assertThat(tally.run("status").stdout()).doesNotContain("JOURNAL_AHEAD");
    assertThat(List.of(order("1"), order("2"), order("2"))).containsExactly(0, KEYS, 0);
    assertThat(call("10m")).isEqualTo(KEYS);
    assertThat(call("10m")).isZero();
    assertThat(
            api.get(SHOP + "/metrics/views/total?window=hour&at=" + before)
                .body()
                .path("reason")
                .asText())
        .isEqualTo("WINDOW_NOT_RETAINED");
    shift(Duration.ofHours(2));
    write("views", "");
    awaitTotal("views", "last=1h", KEYS);
    assertThat(tally.run("verify").exitCode()).isZero();
    server.kill9();
  }

  @BeforeEach
  void resetClock() throws IOException {
    shift(Duration.ZERO);
  }

  /** Overwrites the file in place, because the server has mapped it. */
  private void shift(Duration shift) throws IOException {
    ByteBuffer seconds =
        ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder()).putLong(shift.toSeconds());
    Files.write(shiftFile, seconds.array(), StandardOpenOption.CREATE);
  }

  private TallyProcess start(String data) {
    return ShiftedClock.start(processes, shiftFile, data, port);
  }

  private void createShop() {
    String shop =
        """
        {"name":"shop","key_ttl":"90d","metrics":["old","views","orders",{"name":"calls","horizon":"10m"}]}\
        """;
    assertThat(api.post("/v1/namespaces", shop).status()).isBetween(200, 201);
  }

  private int order(String id) {
    return write("orders", ",\"event_id\":\"" + id + "\"");
  }

  private int call(String span) {
    return write("calls", ",\"maximum\":1,\"last\":\"" + span + "\"");
  }

  /** Sends one event for each key, and returns how many have counted. */
  private int write(String metric, String fields) {
    List<String> events =
        IntStream.range(0, KEYS)
            .mapToObj(key ->
                "{\"metric\":\"%s\",\"key\":\"%s-%s\"%s}".formatted(metric, metric, key, fields))
            .toList();
    ClusterApi.RestResponse response =
        api.post(SHOP + "/events?partial=true", events.toString(), UUID.randomUUID());
    assertThat(response.status()).as("%s", response.body()).isEqualTo(200);
    return response.body().required("applied").asInt();
  }

  private void awaitTotal(String metric, String query, int total) {
    await()
        .until(
            () -> api.get(SHOP + "/metrics/" + metric + "/total?" + query).body(),
            body -> body.path("total").asInt() == total);
  }

  private void awaitStatus(String text) {
    await().until(() -> tally.run("status").stdout(), status -> status.contains(text));
  }
}
