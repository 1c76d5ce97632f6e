package org.tallyring.cli.ingest;

import com.google.protobuf.ByteString;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.Amounts;
import org.tallyring.cli.option.MetricOption;
import org.tallyring.cli.option.NameChecks;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.option.ServerOption;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.console.connection.ServerConnection;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.failure.ExitCode;
import org.tallyring.console.terminal.TerminalText;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.time.TimeText;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.topology.name.EventIdRules;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "record",
    description = {"Records one increment.", "Retries are idempotent, and stop after 30 s."},
    footer = {
      "",
      "Examples:",
      "  tally record sku-17",
      "  tally record sku-17 --metric purchases --delta 3",
      "  tally record sku-17 --time 2012-07-04T07:15:00Z",
      "  tally record sku-17 --metric purchases --event-id order-4711",
      "  tally record sku-17 --metric views --label country=DE --label device=phone"
    })
public final class RecordCommand implements Callable<Integer> {

  /** The retry timeout. It exceeds the time that the cluster needs to fail over a range. */
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);

  private static final String TIME_RULE = "a time in UTC such as 2012-07-04T07:15:00Z";

  private final Console console;

  @Mixin private ServerOption server = new ServerOption();
  @Mixin private NamespaceOption namespace = new NamespaceOption();
  @Mixin private MetricOption metric = new MetricOption();
  @Mixin private OutputOption output = new OutputOption();

  @Parameters(paramLabel = "KEY", description = "The key.")
  private String key = "";

  @Option(
      names = "--delta",
      paramLabel = "N",
      defaultValue = "1",
      description =
          "The amount to add, such as 3, or 19.99 for a metric with a scale; negative"
              + " to subtract. Default: ${DEFAULT-VALUE}.")
  private String delta = "1";

  @Option(
      names = "--time",
      paramLabel = "TIME",
      description = "The event time, for example 2012-07-04T07:15:00Z. Default: now.")
  private @Nullable String time;

  @Option(
      names = "--user",
      paramLabel = "USER",
      description = "The user id. Required for a distinct metric.")
  private @Nullable String user;

  @Option(
      names = "--event-id",
      paramLabel = "ID",
      description =
          "The idempotency key: a UUID, 0x and hexadecimal digits, or a string of at"
              + " most 128 bytes. Duplicates within the namespace's deduplication"
              + " window count once.")
  private @Nullable String eventId;

  @Option(
      names = "--label",
      paramLabel = "NAME=VALUE",
      description =
          "A label value, for example country=DE. The metric must have the label. Repeatable.")
  private Map<String, String> labels = new TreeMap<>();

  public RecordCommand(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() {
    BigDecimal amount = Amounts.number("--delta", delta);
    if (amount.signum() == 0) {
      throw CliException.usage("--delta", delta, "a number other than 0");
    }
    Increment.Builder increment =
        Increment.newBuilder().setKey(ByteString.copyFrom(NameChecks.key(key)));
    Decimals.setDelta(increment, amount);
    increment.putAllLabels(labels);
    if (user != null) {
      increment.setUser(ByteString.copyFrom(NameChecks.user(user)));
    }
    if (time != null) {
      try {
        increment.setEventTimeMillis(TimeText.parse(time).toEpochMilli());
      } catch (DateTimeException e) {
        throw CliException.usage("--time", time, TIME_RULE);
      }
    }
    if (eventId != null) {
      byte[] id = EventIdRules.parse(eventId);
      if (id == null) {
        throw CliException.usage("--event-id", eventId, EventIdRules.TEXT_RULE);
      }
      increment.setEventId(ByteString.copyFrom(id));
    }
    String namespaceName = namespace.name();
    try (ServerConnection connection = server.connection()) {
      increment.setMetric(metric.name(connection, namespaceName));
      RecordRequest request =
          RecordRequest.newBuilder()
              .setNamespace(namespaceName)
              .addIncrements(increment)
              .setRequestId(requestId())
              .setMajorUnits(true)
              // The time is parsed from a date, so seconds cannot be mistaken for milliseconds.
              .setAllowEarly1970(true)
              .build();
      RecordResponse response =
          connection.callWithin(
              RETRY_TIMEOUT,
              CounterServiceGrpc.newBlockingStub(connection.channel()),
              stub -> stub.record(request),
              failure -> console.note(failure.getMessage() + " (retrying)"));
      print(request, amount, response);
    }
    return ExitCode.DONE;
  }

  private static ByteString requestId() {
    UUID random = UUID.randomUUID();
    ByteBuffer bytes = ByteBuffer.allocate(2 * Long.BYTES);
    bytes.putLong(random.getMostSignificantBits()).putLong(random.getLeastSignificantBits());
    return ByteString.copyFrom(bytes.flip());
  }

  private void print(RecordRequest request, BigDecimal amount, RecordResponse response) {
    switch (output.format()) {
      case TABLE -> {
        Increment increment = request.getIncrements(0);
        console
            .out()
            .println(
                (response.getApplied() == 0 && eventId != null ? "already recorded " : "recorded ")
                    + request.getNamespace()
                    + "/"
                    + increment.getMetric()
                    + " of "
                    + TerminalText.of(key)
                    + (amount.signum() < 0 ? " " : " +")
                    + amount.toPlainString());
      }
      case TSV -> console.out().println(response.getApplied() + "\t" + response.getDuplicate());
      case JSON ->
          JsonLine.print(
              console.out(),
              json -> {
                json.writeNumberField("applied", response.getApplied());
                json.writeNumberField("duplicate", response.getDuplicate());
              });
    }
    console.out().flush();
  }
}
