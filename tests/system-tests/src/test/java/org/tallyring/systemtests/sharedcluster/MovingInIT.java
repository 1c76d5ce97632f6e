package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.docs.Scenes;
import org.tallyring.systemtests.driver.PostgresServer;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** Runs the guide to moving in on real databases, and the Python client under RQ and freezegun. */
@Tag(Tier.INTEGRATIONS)
final class MovingInIT {

  private static final List<String> KEYS = List.of("lamp", "big al", "zoë", "a,\"b\"|c\\");

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  private static String redis = "";

  @BeforeAll
  static void start() {
    Prerequisites.programs("redis-server", "redis-cli", "psql", "rq");
    String port = Integer.toString(Ports.base(0));
    redis = "redis://127.0.0.1:" + port;
    processes
        .startProgram(
            "redis",
            List.of("redis-server", "--bind", "127.0.0.1", "--port", port, "--save", ""),
            Map.of())
        .awaitOutput("Ready to accept connections", Waits.TIMEOUT);
    cluster = Standalone.shared(processes);
  }

  private static String redis(String... command) {
    TallyProcess cli =
        processes.startProgram(
            "redis-cli",
            Stream.concat(Stream.of("redis-cli", "-u", redis), Stream.of(command)).toList(),
            Map.of());
    assertThat(cli.awaitExit(Waits.TIMEOUT)).isZero();
    return cli.stdout().strip();
  }

  @Test
  void theGuideMovesEveryCountWhileWritesContinue() throws IOException, SQLException {
    PostgresServer postgres = PostgresServer.begin(processes);
    cluster.tally().succeed("namespace create migrated --metrics points,units");
    KEYS.forEach(key -> addPoints(key, 1_000 + key.length(), /* recorded= */ false));
    postgres.awaitReady();
    // The guide's cutover is midnight.
    Waits.awaitStableHour(ZoneOffset.UTC, Waits.TIMEOUT);
    AtomicBoolean writing = new AtomicBoolean(true);
    try (Connection database = postgres.connect();
        Statement sql = database.createStatement();
        TallyringClient client =
            TallyringClient.builder().servers(cluster.address()).namespace("migrated").build()) {
      sql.execute(
          "CREATE TABLE orders (id serial, product text, qty int, created_at timestamptz DEFAULT now())");
      for (String key : KEYS) {
        sql.execute(
            "INSERT INTO orders (product, qty, created_at) SELECT '%s', n, now() - n * interval '25 hours' FROM generate_series(1, 50) n"
                .formatted(key));
      }
      write(0, sql, client);
      CompletableFuture<Void> application =
          CompletableFuture.runAsync(
              () -> {
                for (int i = 1; writing.get(); i++) {
                  write(i, sql, client);
                }
              },
              task -> new Thread(task).start());
      try {
        Scenes.of("guides/moving-in.md")
            .run(
                processes,
                Map.of(
                    "TALLY_SERVER",
                    cluster.address(),
                    "PATH",
                    BuildPaths.root().resolve("deploy/bin")
                        + File.pathSeparator
                        + System.getenv("PATH"),
                    "REDIS_URL",
                    redis,
                    "DATABASE_URL",
                    postgres.address(),
                    "PGPASSWORD",
                    PostgresServer.PASSWORD));
      } finally {
        writing.set(false);
      }
      application.join();

      Map<String, Long> units = new HashMap<>();
      try (ResultSet sums = sql.executeQuery("SELECT product, sum(qty) FROM orders GROUP BY 1")) {
        while (sums.next()) {
          units.put(sums.getString(1), sums.getLong(2));
        }
      }
      assertThat(cluster.api().counts("migrated", "units", KEYS)).isEqualTo(units);
      Map<String, Long> points = new HashMap<>();
      List<String> board =
          redis("--raw", "zrange", "board", "0", "-1", "withscores").lines().toList();
      for (int i = 0; i < board.size(); i += 2) {
        points.put(board.get(i), Long.parseLong(board.get(i + 1)));
      }
      assertThat(cluster.api().counts("migrated", "points", KEYS)).isEqualTo(points);
    } finally {
      postgres.stop();
    }
  }

  /**
   * A script is one transaction. It has the key as escapes, because an argument depends on the
   * locale.
   */
  private static void addPoints(String key, int points, boolean recorded) {
    StringBuilder escaped = new StringBuilder();
    for (byte each : key.getBytes(StandardCharsets.UTF_8)) {
      escaped.append("\\%03d".formatted(Byte.toUnsignedInt(each)));
    }
    String script =
        "for _, set in ipairs(KEYS) do redis.call('zincrby', set, %d, '%s') end"
            .formatted(points, escaped);
    redis("eval", script, recorded ? "2" : "1", "board", "board:recorded");
  }

  private static void write(int number, Statement sql, TallyringClient client) {
    String key = KEYS.get(number % KEYS.size());
    addPoints(key, 2, /* recorded= */ true);
    client.recordAsync(Increment.builder("points", key).delta(2).build()).join();
    try (ResultSet order =
        sql.executeQuery(
            "INSERT INTO orders (product, qty) VALUES ('%s', 3) RETURNING id, created_at"
                .formatted(key))) {
      order.next();
      client
          .recordAsync(
              Increment.builder("units", key)
                  .delta(3)
                  .eventId(order.getString(1))
                  .eventTime(order.getTimestamp(2).toInstant())
                  .build())
          .join();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void pythonCountsInTheJobsOfRqAndUnderAFrozenClock() throws IOException {
    Path directory = processes.directory();
    Files.writeString(
        directory.resolve("jobs.py"),
        """
        from tallyring import Client

        client = Client(linger=0.1)

        def few():
            client.record("clicks", "rq-few")

        def many():
            for _ in range(500):
                client.record("clicks", "rq-many")
            client.flush()
        """);
    Path script =
        Files.writeString(
            directory.resolve("jobs.sh"),
            """
            set -e
            "$(dirname "$(command -v rq)")/python3" - <<'END'
            import os, freezegun, redis, rq, jobs
            queue = rq.Queue(connection=redis.from_url(os.environ["REDIS_URL"]))
            for job in [jobs.few] * 10 + [jobs.many]:
                queue.enqueue(job)
            with freezegun.freeze_time("2020-01-01"):
                assert jobs.client.record_async("clicks", "frozen").result(60) == "applied"
            assert jobs.client.record_async("clicks", "frozen").result(60) == "applied"
            END
            rq worker --burst --url "$REDIS_URL"
            """);

    TallyProcess worker =
        processes.startScript(
            script,
            directory,
            Map.of(
                "TALLY_SERVER",
                cluster.address(),
                "REDIS_URL",
                redis,
                "PYTHONDONTWRITEBYTECODE",
                "1",
                "PYTHONPATH",
                BuildPaths.root().resolve("integrations/python/src").toString()));

    assertThat(worker.awaitExit(Waits.TIMEOUT)).as(worker.stderr()).isZero();
    assertThat(cluster.api().counts("default", "clicks", List.of("rq-few", "rq-many", "frozen")))
        .isEqualTo(Map.of("rq-few", 10L, "rq-many", 500L, "frozen", 2L));
  }
}
