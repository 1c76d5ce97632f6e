package org.tallyring.systemtests.clients;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.tallyring.client.Attributes;
import org.tallyring.client.AttributesResult;
import org.tallyring.client.Decision;
import org.tallyring.client.Increment;
import org.tallyring.client.NamespaceUpdate;
import org.tallyring.client.Query;
import org.tallyring.client.Quota;
import org.tallyring.client.RecordResult;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.client.WindowSelection;
import org.tallyring.topology.window.WindowLevel;

/**
 * Drives the Java client with tab-separated commands from standard input, and prints their
 * outcomes. The arguments are SERVER NAMESPACE DEADLINE_MS MAX_BUFFERED MAX_BLOCK_MS
 * EXIT_TIMEOUT_MS. With {@code DRIVER_NO_HANDLER=1} in the environment, it sets no failure
 * listener.
 */
public final class JavaDriver {

  /**
   * The other libraries bound their buffers in increments, and this one in bytes. An increment with
   * a short key takes up to about this many.
   */
  private static final long BYTES_PER_INCREMENT = 176;

  private static final long MIN_BUFFER_BYTES = 64 << 10;

  private final TallyringClient client;
  private final String namespace;

  /** The reports of the awaited increments since the last flush. */
  private final List<CompletableFuture<?>> awaited = new ArrayList<>();

  private JavaDriver(TallyringClient client, String namespace) {
    this.client = client;
    this.namespace = namespace;
  }

  public static void main(String[] args) throws IOException {
    TallyringClient.Builder builder =
        TallyringClient.builder()
            .servers(args[0])
            .namespace(args[1])
            .deadline(millis(args[2]))
            .maxBytesInFlight(
                Math.max(MIN_BUFFER_BYTES, Long.parseLong(args[3]) * BYTES_PER_INCREMENT))
            .maxBlock(millis(args[4]))
            .exitTimeout(millis(args[5]));
    if (!"1".equals(System.getenv("DRIVER_NO_HANDLER"))) {
      builder.onFailure(failure -> printFailure(failure.increment().key(), failure.cause()));
    }
    String tokenFile = System.getenv("TALLY_TOKEN_FILE");
    if (tokenFile != null) {
      builder.tls(Path.of(System.getenv("TALLY_CA"))).tokenFile(Path.of(tokenFile));
    }
    JavaDriver driver = new JavaDriver(builder.build(), args[1]);
    print("ready");
    BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine();
        line != null && !line.equals("exit");
        line = input.readLine()) {
      driver.run(line.split("\t", -1));
    }
  }

  private static Duration millis(String text) {
    return Duration.ofMillis(Long.parseLong(text));
  }

  private void run(String[] command) {
    String key = command.length > 2 ? command[2] : "";
    try {
      switch (command[0]) {
        case "record" -> client.record(increment(command, key));
        case "try" -> {
          if (!client.tryRecord(increment(command, key))) {
            print("dropped", key);
          }
        }
        case "await" -> awaited.add(reported(key, client.recordAsync(increment(command, key))));
        case "nested" ->
            awaited.add(
                reported(
                    key,
                    client
                        .recordAsync(increment(command, key))
                        .thenApply(result -> recordInner(command, result))));
        case "acquire" -> {
          Quota quota = Quota.per(Long.parseLong(command[3]), WindowLevel.ALL);
          Decision result = client.decide(command[1], key, quota.timeout(millis(command[4])));
          print(
              result.allowed() ? "allowed" : "denied",
              key,
              result.decimalCount().toPlainString(),
              result.decimalRemaining().toPlainString());
        }
        case "next" ->
            print(
                "next",
                key,
                Long.toString(client.recordAndCount(increment(command, key)).join().count()));
        case "value" ->
            client.record(
                Increment.builder(command[1], key).value(Long.parseLong(command[3])).build());
        case "amounts" ->
            client.record(
                Increment.forKey(key)
                    .amount("clicks", 1)
                    .amount(command[1], new BigDecimal(command[3]))
                    .eventId(command[4])
                    .build());
        case "flush" -> {
          client.flush();
          awaited.forEach(CompletableFuture::join);
          awaited.clear();
          print("flushed");
        }
        case "catalog" -> catalog();
        case "connect" -> connect(command[1], key);
        case "top" -> {
          // The result of a span is never reused, so each call reaches a server.
          client.topK(command[1], WindowSelection.last(Duration.ofHours(1)), 1);
          print("top", key);
        }
        case "ping" -> print("pong");
        case "count" ->
            print(
                "count",
                key,
                client
                    .count(command[1], List.of(key), WindowSelection.allTime())
                    .decimalsByKey()
                    .getOrDefault(key, BigDecimal.ZERO)
                    .toPlainString());
        default -> throw new IllegalArgumentException("unknown command: " + command[0]);
      }
    } catch (TallyringException failure) {
      printFailure(key, failure);
    } catch (CompletionException failure) {
      printFailure(key, (TallyringException) Objects.requireNonNull(failure.getCause()));
    }
  }

  private void catalog() {
    client.namespaces().update(NamespaceUpdate.of(namespace).attributes("category", "in_stock"));
    AttributesResult result =
        client.setAttributes(
            Attributes.of("lamp").set("category", "home/a,b").set("in_stock", "true").version(2),
            Attributes.of("lamp").set("category", "toys").version(1),
            Attributes.of("desk").set("category", List.of("home", "sale")).set("in_stock", "true"),
            Attributes.of("mug").set("category", "home").set("in_stock", "true"),
            Attributes.of("mug").remove("in_stock"));
    print("set", result.applied() + "\t" + result.stale());
    try {
      client.setAttributes(Attributes.of("mug").set("color", "red"));
    } catch (TallyringException failure) {
      printFailure("color", failure);
    }
    Query clicks = Query.of("clicks");
    client
        .query(clicks.where("in_stock=true", "category under home").show("category").rankKeys())
        .rows()
        .forEach(row ->
            print(
                "page",
                row.key(),
                String.join("\t", row.attributes().getOrDefault("category", List.of()))));
    client
        .query(clicks.by("category:1"))
        .rows()
        .forEach(row -> print("group", row.value() + "\t" + row.count()));
    client
        .query(clicks.ranksOf("lamp").within("category").allLevels())
        .rows()
        .getFirst()
        .within()
        .forEach(
            badge -> print("badge", badge.value() + "\t" + badge.rank() + "\t" + badge.total()));
    List<String> keys = List.of("mug", "pen", "desk");
    var counts = client.count("clicks", keys, WindowSelection.allTime()).decimalsByKey();
    keys.forEach(key -> print("count", key + "\t" + counts.getOrDefault(key, BigDecimal.ZERO)));
  }

  /** Records and ranks with another client, unless the library rejects its address. */
  private void connect(String servers, String key) {
    TallyringClient.Builder builder = TallyringClient.builder().namespace(namespace);
    try {
      builder.servers(servers);
    } catch (TallyringException invalid) {
      print("invalid", key);
      return;
    }
    try (TallyringClient other = builder.build()) {
      other.recordAsync(Increment.builder("clicks", key).build()).join();
      other.topK("clicks", WindowSelection.allTime(), 1);
      print("connected", key);
    }
  }

  /** Blocks the callback of the outer increment until the inner one has an outcome. */
  private RecordResult recordInner(String[] command, RecordResult outer) {
    String key = command[2] + "-inner";
    try {
      reported(key, client.recordAsync(increment(command, key))).join();
    } catch (TallyringException failure) {
      printFailure(key, failure);
    }
    return outer;
  }

  private static Increment increment(String[] command, String key) {
    Increment.Builder increment =
        Increment.builder(command[1], key).delta(new BigDecimal(command[3]));
    if (command.length > 4 && !command[4].isEmpty()) {
      increment.eventId(command[4]);
    }
    return increment.build();
  }

  /** Returns a future that completes normally once the outcome is printed. */
  private static CompletableFuture<?> reported(
      String key, CompletableFuture<RecordResult> outcome) {
    return outcome.handle((result, failure) -> {
      if (failure == null) {
        print(result == RecordResult.APPLIED ? "counted" : "duplicate", key);
      } else {
        Throwable cause =
            Objects.requireNonNullElse(
                failure instanceof CompletionException ? failure.getCause() : null, failure);
        printFailure(key, (TallyringException) cause);
      }
      return key;
    });
  }

  private static void printFailure(String key, TallyringException failure) {
    print(
        failure.isInDoubt() ? "in_doubt" : "failed",
        key,
        failure.reason().name().replace("ERROR_REASON_", ""));
  }

  private static void print(String... fields) {
    System.out.writeBytes((String.join("\t", fields) + "\n").getBytes(StandardCharsets.UTF_8));
    System.out.flush();
  }
}
