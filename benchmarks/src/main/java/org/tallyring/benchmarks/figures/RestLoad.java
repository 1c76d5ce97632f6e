package org.tallyring.benchmarks.figures;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.tallyring.benchmarks.process.Endpoint;
import org.tallyring.benchmarks.process.ServerProcesses;
import org.tallyring.load.keys.ZipfKeys;

/** Sends requests with {@code wrk}, one request at a time on each connection. */
record RestLoad(Endpoint server, int connections, int eventsPerRequest) {

  private static final int PREPARED_EVENTS = 200_000;

  /** Cycles through the bodies in the file that is its argument. */
  private static final String SCRIPT =
      """
      local requests, n = {}, 0
      function init(args)
        for body in io.lines(args[1]) do
          requests[#requests + 1] = wrk.format("POST", nil, wrk.headers, body)
        end
      end
      function request()
        n = n % #requests + 1
        return requests[n]
      end
      """;

  Sample run(ZipfKeys keys, Duration length) throws IOException, InterruptedException {
    Path script = Files.writeString(Files.createTempFile("tally-bench-", ".lua"), SCRIPT);
    Path bodies = Files.write(Files.createTempFile("tally-bench-", ".jsonl"), bodies(keys));
    try {
      return wrk(
          length,
          "--script=" + script,
          server.url("/v1/namespaces/default/events"),
          "--",
          bodies.toString());
    } finally {
      Files.delete(script);
      Files.delete(bodies);
    }
  }

  private List<String> bodies(ZipfKeys keys) {
    Random random = new Random(1);
    List<String> bodies = new ArrayList<>();
    while (bodies.size() * eventsPerRequest < PREPARED_EVENTS) {
      String body =
          Stream.generate(() -> ZipfKeys.key(keys.choose(random)))
              .limit(eventsPerRequest)
              .map(key -> "{\"key\":\"" + key + "\",\"metric\":\"clicks\"}")
              .collect(Collectors.joining(","));
      bodies.add(eventsPerRequest == 1 ? body : "[" + body + "]");
    }
    return bodies;
  }

  Sample wrk(Duration length, String... arguments) throws IOException, InterruptedException {
    List<String> command =
        Lists.newArrayList(
            "wrk",
            "--threads=1",
            "--timeout=1m",
            "--connections=" + connections,
            "--duration=" + length.toSeconds(),
            "--header=content-type: application/json");
    server.token().ifPresent(token -> command.add("--header=authorization: Bearer " + token));
    Collections.addAll(command, arguments);
    return parse(ServerProcesses.run(command));
  }

  /** Reads a report of {@code wrk}, whose rate includes rejected requests. */
  Sample parse(String report) {
    double rejected = sum(report, "Non-2xx or 3xx responses: (\\d+)");
    double acceptedShare = 1 - rejected / Math.max(1, sum(report, "(\\d+) requests in"));
    double perSecond = sum(report, "Requests/sec: +([\\d.]+)") * acceptedShare * eventsPerRequest;
    double socketErrors = sum(report, "(?:connect|read|write|timeout) (\\d+)");
    return new Sample(perSecond, null, null, null, (long) (rejected + socketErrors));
  }

  static double sum(String report, String regex) {
    return Pattern.compile(regex)
        .matcher(report)
        .results()
        .mapToDouble(match -> Double.parseDouble(match.group(1)))
        .sum();
  }
}
