package org.tallyring.systemtests.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.docs.Scenes;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.systemtests.proxy.Nginx;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/**
 * Runs the code and the commands of the recipes page, with nginx in front of the services and of
 * the REST API. On a slow host any call can fail open, so the expected counts follow from the
 * responses.
 */
@Tag(Tier.INTEGRATIONS)
final class RateLimiterRecipesIT {

  private static final String PAGE = "guides/rate-limiting-recipes.md";
  private static final Pattern FILE = Pattern.compile("(?ms)^```\\w+\n(?://|#) (\\S+)\n(.*?)^```$");
  private static final Pattern COMMANDS = Pattern.compile("(?ms)^```shell\n(.*?)^```$");
  private static final String SPRING =
      "\"$JAVA_HOME/bin/java\" -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp 'classes:lib/*' example.Hello"
          + " --server.address=127.0.0.1 --server.port=$PORT";
  private static final Duration STARTUP = Duration.ofMinutes(3);
  private static final long MONTHLY = 10_000;
  private static final long ALREADY_USED = MONTHLY - 3;

  @RegisterExtension static final Processes processes = new Processes();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<App> apps = new ArrayList<>();

  /** A response; a missing header is empty. */
  private record Reply(int status, String rateLimit, String retryAfter) {
    boolean allowed() {
      return status == 200 && !rateLimit.isEmpty();
    }

    boolean failedOpen() {
      return status == 200 && rateLimit.isEmpty();
    }

    /** Failed open, or was denied because the server had just shed a check. */
    boolean undecided() {
      return status != 502 && rateLimit.isEmpty();
    }
  }

  /** A running recipe, and its responses by customer. */
  private record App(
      String command,
      URI uri,
      TallyProcess process,
      Map<String, List<CompletableFuture<Reply>>> replies) {
    String key(String customer) {
      return process.name() + "-" + customer;
    }
  }

  @Test
  void countsEqualTheResponsesThroughPausesAndSigterm() throws IOException {
    Prerequisites.programs("nginx", "gunicorn", "uvicorn");
    Library.build(processes);
    String page = Files.readString(BuildPaths.root().resolve("docs").resolve(PAGE));
    TallyProcess install = install(page);
    try (Standalone cluster = Standalone.start(processes)) {
      Scenes.of(PAGE).run(processes, Map.of("TALLY_SERVER", cluster.address()));
      assertThat(install.awaitExit(STARTUP)).as(install.stdout() + install.stderr()).isZero();
      start(page, cluster);
      awaitDecisions("first");

      exhaustTheMonth(cluster);
      for (App app : apps) {
        List<CompletableFuture<Reply>> burst =
            IntStream.range(0, 30).mapToObj(i -> call(app, "burst")).toList();
        assertThat(burst).as(app.command).map(reply -> reply.join().status).isSubsetOf(200, 429);
      }

      duringPause(cluster, () -> failOpen("paused"));
      awaitDecisions("resumed");

      duringPause(
          cluster,
          () -> {
            failOpen("buffered");
            var _ = callAll("in-flight", 2);
            apps.forEach(app -> app.process.sendSigterm());
            // A service that exited now would lose its buffer.
            await()
                .during(Duration.ofMillis(1_500))
                .until(() -> apps.stream().allMatch(app -> app.process.isAlive()));
          });
      for (App app : apps) {
        assertThat(app.process.awaitExit(Waits.TIMEOUT)).as(app.command).isIn(0, 143);
        // gevent prints a traceback of its own at exit, so look only for frames of the library.
        assertThat(app.process.stdout() + app.process.stderr())
            .as(app.command)
            .contains("failed open")
            .doesNotContain("un-acquired lock", "tallyring/_");
        assertCounts(app, cluster);
      }
    }
  }

  private static TallyProcess install(String page) throws IOException {
    for (Matcher file = FILE.matcher(page); file.find(); ) {
      Files.writeString(processes.directory().resolve(file.group(1)), file.group(2));
    }
    return processes.startScript(
        BuildPaths.root().resolve("tests/system-tests/src/test/projects/recipes/install"),
        processes.directory(),
        Map.of(
            "JAVA_HOME", System.getProperty("java.home"),
            "MAVEN", System.getProperty("tally.maven"),
            "REPOSITORY", System.getProperty("tally.maven.repository"),
            "VERSION", System.getProperty("tally.version")));
  }

  private void start(String page, Standalone cluster) throws IOException {
    List<String> commands = new ArrayList<>(List.of(SPRING));
    COMMANDS
        .matcher(page)
        .results()
        .forEach(block -> block.group(1).lines().forEach(commands::add));
    assertThat(commands).hasSize(5);
    int port = Ports.base(IntStream.rangeClosed(0, commands.size()).toArray());
    String proxy = "127.0.0.1:" + port;
    StringBuilder routes =
        new StringBuilder("location / { proxy_pass http://" + cluster.address() + "; }\n");
    for (String command : commands) {
      String name = "app" + apps.size();
      port++;
      routes.append("location /%s/ { proxy_pass http://127.0.0.1:%s/; }\n".formatted(name, port));
      TallyProcess process =
          processes.startProgram(
              name,
              List.of("bash", "-c", "exec " + command),
              Map.of(
                  "JAVA_HOME",
                  System.getProperty("java.home"),
                  "GUNICORN_CMD_ARGS",
                  "--no-control-socket",
                  "PORT",
                  Integer.toString(port),
                  "TALLY_SERVER",
                  command.equals(SPRING) ? cluster.address() : proxy));
      apps.add(
          new App(
              command,
              URI.create("http://" + proxy + "/" + name + "/"),
              process,
              new LinkedHashMap<>()));
    }
    Nginx.run(
        processes, processes.directory(), "server { listen %s; %s }".formatted(proxy, routes));
  }

  private CompletableFuture<Reply> call(App app, String customer) {
    HttpRequest request =
        HttpRequest.newBuilder(app.uri).header("x-customer", app.key(customer)).build();
    CompletableFuture<Reply> reply =
        http.sendAsync(request, HttpResponse.BodyHandlers.discarding())
            .thenApply(response ->
                new Reply(
                    response.statusCode(),
                    response.headers().firstValue("RateLimit").orElse(""),
                    response.headers().firstValue("Retry-After").orElse("")));
    app.replies.computeIfAbsent(customer, first -> new ArrayList<>()).add(reply);
    return reply;
  }

  /** Spaces the rounds, so that the libraries build more batches than they keep in flight. */
  private List<CompletableFuture<Reply>> callAll(String prefix, int rounds) {
    List<CompletableFuture<Reply>> replies = new ArrayList<>();
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(100))
        .until(() -> {
          apps.forEach(app -> replies.add(call(app, prefix + replies.size())));
          return replies.size() == rounds * apps.size();
        });
    return replies;
  }

  private void awaitDecisions(String prefix) {
    AtomicInteger attempt = new AtomicInteger();
    for (App app : apps) {
      Reply first =
          await(app.command)
              .atMost(STARTUP)
              .pollInterval(Duration.ofMillis(200))
              .failFast(() -> !app.process.isAlive())
              .until(
                  () -> call(app, prefix + attempt.incrementAndGet()).join(),
                  reply -> reply.status != 502 && !reply.undecided());
      assertThat(first.status).as(app.command).isEqualTo(200);
      assertThat(first.rateLimit).as(app.command).matches("\"default\";r=9;t=[01]");
      assertThat(first.retryAfter).as(app.command).isEmpty();
    }
  }

  private void exhaustTheMonth(Standalone cluster) {
    Waits.awaitStableHour(ZoneOffset.UTC, Duration.ofSeconds(30));
    for (App app : apps) {
      cluster
          .api()
          .post(
              "/v1/namespaces/web/events",
              "{\"metric\":\"calls\",\"key\":\"%s\",\"delta\":%s}"
                  .formatted(app.key("monthly"), ALREADY_USED));
    }
    for (App app : apps) {
      // The limit per second denies the first calls, with a short wait.
      Reply denied =
          await(app.command)
              .until(
                  () -> call(app, "monthly").join(),
                  reply -> reply.status == 429 && Long.parseLong(reply.retryAfter) > 2);
      assertThat(denied.rateLimit)
          .as(app.command)
          .isEqualTo("\"default\";r=0;t=" + denied.retryAfter);
      assertThat(cluster.api().counts("web", "calls", List.of(app.key("monthly"))))
          .containsEntry(app.key("monthly"), MONTHLY);
    }
  }

  private static void duringPause(Standalone cluster, Runnable calls) {
    // No call fails open just after a shed one, and a burst or the backlog of a pause can be shed.
    await("the end of the overload")
        .during(Duration.ofSeconds(1))
        .until(() -> !cluster.api().get("/v1/status").body().toString().contains("OVERLOADED"));
    cluster.process().pause();
    try {
      calls.run();
    } finally {
      cluster.process().resume();
    }
  }

  private void failOpen(String prefix) {
    assertThat(callAll(prefix, 8))
        .map(CompletableFuture::join)
        .containsOnly(new Reply(200, "", ""));
  }

  /** Only an undecided call may or may not have used its quota. */
  private static void assertCounts(App app, Standalone cluster) {
    List<String> keys = app.replies.keySet().stream().map(app::key).toList();
    Map<String, Long> calls = cluster.api().counts("web", "calls", keys);
    Map<String, Long> served = cluster.api().counts("web", "served", keys);
    app.replies.forEach((customer, futures) -> {
      List<Reply> replies = futures.stream().map(CompletableFuture::join).toList();
      long allowed = replies.stream().filter(Reply::allowed).count();
      long failedOpen = replies.stream().filter(Reply::failedOpen).count();
      long undecided = replies.stream().filter(Reply::undecided).count();
      long earlier = customer.equals("monthly") ? ALREADY_USED : 0;
      String context = app.command + ": " + customer + ": " + replies;
      assertThat(replies).as(context).map(Reply::status).isSubsetOf(200, 429, 502);
      assertThat(served.getOrDefault(app.key(customer), 0L))
          .as(context)
          .isEqualTo(allowed + failedOpen);
      assertThat(calls.getOrDefault(app.key(customer), 0L) - earlier)
          .as(context)
          .isBetween(allowed, allowed + undecided);
    });
  }
}
