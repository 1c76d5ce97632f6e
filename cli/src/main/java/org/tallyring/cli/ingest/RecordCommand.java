package org.tallyring.cli.ingest;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.console.TerminalText;
import org.tallyring.cli.option.MetricOption;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.option.TimeOption;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.topology.name.EventIdRules;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "record",
    description = {
      "Records one increment.",
      "Retries are idempotent, and stop after 30 s. Exits with 3 if the increment is above its maximum."
    },
    footer = {
      "",
      "Examples:",
      "  tally record sku-17",
      "  tally record sku-17 --metric purchases --event-id order-4711",
      "  tally record acme --metric calls --limit 10/1s --limit 10000/month"
    })
public final class RecordCommand extends ReportCommand {

  /** The retry timeout. It exceeds the time that the cluster needs to fail over a range. */
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);

  @Mixin private NamespaceOption namespace = new NamespaceOption();
  @Mixin private MetricOption metric = new MetricOption();

  @Parameters(paramLabel = "KEY", description = "The key.")
  private String key = "";

  @Mixin private RecordAmounts amounts = new RecordAmounts();

  @Option(
      names = "--returning",
      paramLabel = "WHAT",
      description = "count: print the key's all-time count right after this increment.")
  private @Nullable String returning;

  @Option(
      names = "--time",
      paramLabel = "TIME",
      description =
          "The event time, for example 2012-07-04T07:15:00Z. Without an offset, in the namespace's time zone. Default: now.")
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

  @Override
  public void run() {
    if (returning != null && !returning.equals("count")) {
      throw CliException.usage("--returning", returning, "count");
    }
    Increment.Builder increment =
        Increment.newBuilder().setKey(ByteString.copyFrom(NameArguments.key(key)));
    amounts.addTo(increment);
    increment.putAllLabels(labels);
    if (user != null) {
      increment.setUser(ByteString.copyFrom(NameArguments.user(user)));
    }
    if (eventId != null) {
      byte[] id = EventIdRules.parse(eventId);
      if (id == null) {
        throw CliException.usage("--event-id", eventId, EventIdRules.TEXT_RULE);
      }
      increment.setEventId(ByteString.copyFrom(id));
    }
    String namespaceName = namespace.name();
    ServerConnection connection = connection();
    if (time != null) {
      increment.setEventTimeMillis(
          TimeOption.millis(
              "--time", time, () -> Namespaces.calendar(connection.namespace(namespaceName))));
    }
    if (increment.getAmountsCount() == 0) {
      increment.setMetric(metric.name(connection, namespaceName));
    }
    RecordRequest request =
        RecordRequest.newBuilder()
            .setNamespace(namespaceName)
            .addIncrements(increment)
            .setRequestId(requestId())
            .setMajorUnits(true)
            .setReturnCounts(returning != null)
            // The time is parsed from a date, so seconds cannot be mistaken for milliseconds.
            .setAllowEarly1970(true)
            .build();
    RecordResponse response =
        connection.callWithin(
            RETRY_TIMEOUT,
            CounterServiceGrpc.newBlockingStub(connection.channel()),
            stub -> record(stub, request),
            failure -> console.note(failure.getMessage() + " (retrying)"));
    print(request, response);
    exitCode = response.getRejected() > 0 ? ExitCode.INPUT_REJECTED : ExitCode.DONE;
  }

  /** Returns the rejection by a quota as an outcome, and throws every other error. */
  private static RecordResponse record(
      CounterServiceGrpc.CounterServiceBlockingStub stub, RecordRequest request) {
    RecordResponse response =
        stub.record(
            request.toBuilder().setOutcomesByRow(request.getIncrements(0).hasLimited()).build());
    if (response.hasError()
        && Errors.reasonOf(response.getError()) != ErrorReason.ERROR_REASON_ABOVE_MAXIMUM) {
      throw Errors.fromProto(response.getError());
    }
    return response;
  }

  private static ByteString requestId() {
    UUID random = UUID.randomUUID();
    ByteBuffer bytes = ByteBuffer.allocate(2 * Long.BYTES);
    bytes.putLong(random.getMostSignificantBits()).putLong(random.getLeastSignificantBits());
    return ByteString.copyFrom(bytes.flip());
  }

  private void print(RecordRequest request, RecordResponse response) {
    Map<String, Object> counted = counted(response);
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("applied", response.getApplied());
    fields.put("duplicate", response.getDuplicate());
    if (request.getIncrements(0).hasLimited()) {
      fields.put("rejected", response.getRejected());
    }
    fields.putAll(counted);
    RowCount quota =
        response.getCountsCount() == 0 ? RowCount.getDefaultInstance() : response.getCounts(0);
    long wait = quota.getRetryAfterMillis();
    if (!quota.getWarning().isEmpty()) {
      console.note(quota.getWarning());
    }
    String outcome =
        response.getRejected() > 0
            ? "above the maximum: "
            : amounts.onlyReadsQuota()
                ? "quota of "
                : response.getApplied() == 0 && eventId != null ? "already recorded " : "recorded ";
    String metricName = request.getIncrements(0).getMetric();
    StringBuilder line =
        new StringBuilder(
            outcome
                + request.getNamespace()
                + (metricName.isEmpty() ? "" : "/" + metricName)
                + " of "
                + TerminalText.of(key)
                + (amounts.onlyReadsQuota() ? "" : " " + amounts));
    counted.forEach((name, value) -> line.append(", ").append(name).append(' ').append(value));
    if (wait != 0) {
      line.append(wait > 0 ? ", retry after " + wait + " ms" : ", never passes");
    }
    // TSV has no column for the wait.
    List<?> cells = new ArrayList<>(fields.values());
    if (wait != 0) {
      fields.put("retry_after_ms", wait > 0 ? wait : null);
    }
    console.print(output.format(), line.toString(), cells, fields);
  }

  private static Map<String, Object> counted(RecordResponse response) {
    Map<String, Object> fields = new LinkedHashMap<>();
    for (RowCount row : response.getCountsList()) {
      if (row.hasCount()) {
        fields.put("count", Decimals.of(row.getCount(), row.getScale()));
      }
      if (row.hasRemaining()) {
        fields.put("remaining", Decimals.of(row.getRemaining(), row.getScale()));
      }
      if (row.hasResetTime()) {
        fields.put("reset", Instant.ofEpochMilli(ProtoTimes.millis(row.getResetTime())).toString());
      }
    }
    return fields;
  }
}
