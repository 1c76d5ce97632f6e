package org.tallyring.systemtests.queries;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Collects the wrong and rejected queries of a run, so that one failure shows all. Thread-safe. */
final class Findings {

  private final List<String> wrong = new ArrayList<>();
  private final List<String> rejected = new ArrayList<>();
  private final long startNanos = System.nanoTime();
  private int responses;

  void check(String surface, QuerySpec query, Map<String, Object> expected, JsonNode actual) {
    List<String> differences = Documents.differences(expected, actual);
    synchronized (this) {
      responses++;
      if (actual.has("reason")) {
        rejected.add(surface + " " + query + ": " + actual);
      } else if (!differences.isEmpty()) {
        wrong.add(surface + " " + query + ": " + differences.stream().limit(4).toList());
      }
    }
  }

  synchronized void assertNone() {
    System.out.printf(
        "%d responses, %d wrong, %d rejected, %d s%n",
        responses,
        wrong.size(),
        rejected.size(),
        Duration.ofNanos(System.nanoTime() - startNanos).toSeconds());
    rejected.forEach(line -> System.out.println("rejected: " + line));
    wrong.forEach(line -> System.out.println("wrong: " + line));
    assertThat(Stream.concat(rejected.stream(), wrong.stream()).limit(5))
        .as("the output lists all")
        .isEmpty();
  }
}
