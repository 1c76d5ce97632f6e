package org.tallyring.benchmarks.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.load.process.StandaloneProcess;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParentCommand;

/**
 * Measures REST writes with {@code wrk}. The keys and durations are those of the parent command.
 */
@Command(
    name = "rest",
    mixinStandardHelpOptions = true,
    description = {
      "Posts single events and batches of 1,000 with wrk, and compares them with Redis.",
      "The floor is the rate of GET /livez, whose handler does nothing."
    })
final class RestComparison implements Callable<Integer> {

  private static final int BATCH = 1_000;
  private static final int PREPARED_EVENTS = 200_000;
  private static final Pattern RATE = Pattern.compile("Requests/sec: +([0-9.]+)");

  /** Cycles through the bodies in the file that is its argument. */
  private static final String SCRIPT =
      """
      local requests, n = {}, 0
      function init(args)
        for body in io.lines(args[1]) do
          requests[#requests + 1] = wrk.format("POST", nil, {["content-type"] = "application/json"}, body)
        end
      end
      function request()
        n = n % #requests + 1
        return requests[n]
      end
      """;

  @ParentCommand private RedisComparison comparison = new RedisComparison();

  @Override
  public Integer call() throws IOException, InterruptedException {
    double floor;
    double single;
    double batched;
    try (StandaloneProcess cluster = StandaloneProcess.start(comparison.cluster())) {
      single = post(cluster, 1);
      batched = post(cluster, BATCH) * BATCH;
      floor = wrk(List.of("http://" + cluster.address() + "/livez"));
    }
    System.out.printf(Locale.ROOT, "floor: %,.0f requests/s%n", floor);
    print("single events", single, Scenario.UNARY_ALWAYS);
    print("batches of 1,000", batched, Scenario.PIPELINED_ALWAYS);
    return 0;
  }

  private void print(String name, double ours, Scenario scenario)
      throws IOException, InterruptedException {
    double theirs = comparison.redis(scenario).incrementsPerSecond();
    comparison.progress().close();
    System.out.printf(
        Locale.ROOT,
        "%s: tallyring / redis: %.2f (%,.0f / %,.0f increments/s)%n",
        name,
        ours / theirs,
        ours,
        theirs);
  }

  private double post(StandaloneProcess cluster, int events)
      throws IOException, InterruptedException {
    ZipfKeys keys = comparison.keys();
    Random random = new Random(1);
    List<String> bodies = new ArrayList<>();
    while (bodies.size() * events < PREPARED_EVENTS) {
      String body =
          Stream.generate(
                  () ->
                      "{\"key\":\""
                          + ZipfKeys.key(keys.choose(random))
                          + "\",\"metric\":\"clicks\"}")
              .limit(events)
              .collect(Collectors.joining(","));
      bodies.add(events == 1 ? body : "[" + body + "]");
    }
    Path file = Files.write(cluster.data().resolveSibling("bodies"), bodies);
    Path script = Files.writeString(cluster.data().resolveSibling("post.lua"), SCRIPT);
    String url = "http://" + cluster.address() + "/v1/namespaces/default/events";
    return wrk(List.of("--script", script.toString(), url, "--", file.toString()));
  }

  private double wrk(List<String> arguments) throws IOException, InterruptedException {
    wrk(comparison.warmUpSeconds(), arguments);
    String report = wrk(comparison.seconds(), arguments);
    Matcher rate = RATE.matcher(report);
    if (!rate.find() || report.contains("Non-2xx") || report.contains("Socket errors")) {
      throw new IOException("wrk failed, or requests were rejected:\n" + report);
    }
    return Double.parseDouble(rate.group(1));
  }

  private String wrk(int seconds, List<String> arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("wrk", "--threads", "1", "--timeout", "10s"));
    command.addAll(
        List.of(
            "--connections",
            Integer.toString(comparison.connections()),
            "--duration",
            seconds + "s"));
    command.addAll(arguments);
    Process wrk = new ProcessBuilder(command).redirectErrorStream(true).start();
    String report = new String(wrk.getInputStream().readAllBytes(), UTF_8);
    wrk.waitFor();
    return report;
  }
}
