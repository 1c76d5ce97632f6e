package org.tallyring.files;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.console.connection.ServerConnection;
import org.tallyring.console.failure.CliException;
import org.tallyring.files.time.TimeFormat;

/**
 * Converts JSON messages to increments, with the same mapping as for JSON Lines files. Not
 * thread-safe.
 */
public final class MessageReader {

  /** Schema Registry serializers write a zero byte and a schema id before the payload. */
  private static final int FRAME_BYTES = 5;

  private final ReplayPlan plan;
  private final Metrics metrics;
  private final MetricNames metricNames;
  private final TextNormalizer normalizer;
  private final Rejections rejections;
  private final JsonObjectReader object;
  private final Map<String, RowParser> parsers = new HashMap<>();
  private @Nullable Row row;

  /**
   * Creates a reader, and loads the namespace's metrics through the connection.
   *
   * @param rejections receives the messages that cannot be counted
   * @param notes receives notices for the user
   */
  public MessageReader(
      ReplayPlan plan,
      ReplayTarget target,
      ServerConnection connection,
      Rejections rejections,
      Consumer<String> notes) {
    this.plan = plan;
    this.rejections = rejections;
    metrics = target.metrics(connection, new NewScales(plan, notes));
    metricNames = new MetricNames(metrics, notes);
    normalizer = new TextNormalizer(plan.exactKeys());
    object = new JsonObjectReader(plan.columns());
    String violation =
        plan.columns().metric() == null ? metrics.require(plan.defaultMetric()) : null;
    if (violation != null) {
      throw CliException.failed(violation);
    }
    if (plan.columns().metric() == null) {
      plan.requireScale(metrics);
    }
  }

  /**
   * Returns the increment for a message, or null if the message is skipped or rejected.
   *
   * @param from the message's origin, for error reports
   * @param position the message's offset in its origin
   * @param value the payload; may be null
   * @param timeMillis the event time if the message has none; negative for the current time
   */
  public @Nullable Increment read(
      String from, long position, byte @Nullable [] value, long timeMillis) {
    row = null;
    RowParser parser = parsers.computeIfAbsent(from, this::parser);
    String violation = value == null ? "message: null (expected: a JSON object)" : read(value);
    if (violation == null && object.rows() > 1) {
      // The cluster stores one position per message, so it cannot track a partly counted one.
      violation =
          "message: an array of " + object.rows() + " elements (expected: one event per message)";
    }
    if (violation != null) {
      parser.rejected(position, violation);
      return null;
    }
    object.emit(position, parser);
    Row read = row;
    return read == null ? null : read.toIncrement(timeMillis < 0 ? null : timeMillis);
  }

  private @Nullable String read(byte[] value) {
    boolean framed =
        value.length >= FRAME_BYTES
            && value[0] == 0
            && value[1] != '{'; // JSON in UTF-16BE starts with 0 and a brace.
    int start = framed ? FRAME_BYTES : 0;
    String violation = read(value, start);
    return framed && violation != null && !startsObject(value, start)
        ? "message: Schema Registry schema "
            + ByteBuffer.wrap(value).getInt(1)
            + " is not JSON. Avro and Protobuf are not supported; convert the topic to JSON, or decode it with TopicReader in Java"
        : violation;
  }

  private static boolean startsObject(byte[] value, int start) {
    return new String(value, start, Math.min(value.length - start, 16), StandardCharsets.UTF_8)
        .strip()
        .startsWith("{");
  }

  private @Nullable String read(byte[] value, int start) {
    try (JsonParser json = JsonObjectReader.JSON.createParser(value, start, value.length - start)) {
      return json.nextToken() == JsonToken.START_OBJECT
          ? object.read(json)
          : "message: not an object (expected: a JSON object)";
    } catch (JsonProcessingException malformed) {
      return "message: " + JsonObjectReader.violation(malformed) + " (expected: a JSON object)";
    } catch (IOException undecodable) {
      return "message: binary data, such as Avro or Protobuf (expected: a JSON object)";
    }
  }

  private RowParser parser(String from) {
    return new RowParser(
        from,
        () -> LineSpan.NONE,
        plan.timeFormat() == null
            ? TimeFormat.any(plan.zone(), null)
            : TimeFormat.of(plan.timeFormat(), plan.zone()),
        plan.defaultMetric(),
        metricNames,
        metrics,
        normalizer,
        rejections,
        read -> {
          row = read;
          return true;
        });
  }
}
