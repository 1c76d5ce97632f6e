package org.tallyring.files;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.connection.ServerConnection;
import org.tallyring.mapping.AmountParser;
import org.tallyring.mapping.InputRow;
import org.tallyring.mapping.JsonEvents;
import org.tallyring.mapping.LineSpan;
import org.tallyring.mapping.RowParser;
import org.tallyring.mapping.TextNormalizer;
import org.tallyring.mapping.time.TimeFormat;

/**
 * Converts JSON messages to increments, with the same mapping as for JSON Lines files. Not
 * thread-safe.
 */
public final class MessageReader {

  /** Schema Registry serializers write a zero byte and a schema id before the payload. */
  private static final int FRAME_BYTES = 5;

  private final ReplayPlan plan;
  private final NamespaceMetrics metrics;
  private final AmountParser amounts;
  private final TextNormalizer normalizer;
  private final Rejections rejections;
  private final JsonEvents object;
  private final LabelSpellings spellings = new LabelSpellings();
  private final Map<String, RowParser> parsers = new HashMap<>();
  private final List<InputRow> rows = new ArrayList<>();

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
    object = JsonEvents.of(plan.columns());
    metrics = target.metrics(connection, plan);
    amounts = plan.newAmountParser(metrics, notes);
    normalizer = new TextNormalizer(plan.exactKeys());
    if (plan.columns().metric() == null) {
      plan.requireMetrics(metrics);
    }
  }

  /**
   * Returns the increments of a message, without those that are skipped or rejected.
   *
   * @param from the message's origin, for error reports
   * @param position the message's offset in its origin
   * @param value the payload; may be null
   * @param timeMillis the event time if the message has none; negative for the current time
   * @param state what the earlier messages of the origin have shown; updated
   */
  public List<Increment> read(
      String from,
      long position,
      byte @Nullable [] value,
      long timeMillis,
      Map<String, String> state) {
    if (value == null && plan.columns().changes()) {
      // The tombstone that follows a delete.
      return List.of();
    }
    rows.clear();
    RowParser parser = parsers.computeIfAbsent(from, this::parser);
    parser.resume(state);
    String violation = value == null ? "message: null (expected: a JSON object)" : read(value);
    if (violation == null) {
      object.emit(position, parser);
    } else {
      parser.rejected(position, violation);
    }
    rows.forEach(row -> spellings.add(row.labels()));
    return rows.stream()
        .map(row -> Increments.of(row, metrics, timeMillis < 0 ? null : timeMillis))
        .toList();
  }

  /** Describes one of its increments for an error message. Any thread may call it. */
  public String describe(Increment increment) {
    return Increments.describe(increment, metrics);
  }

  /** Reports the effects of rounding and similar label values so far. */
  public void report(Consumer<String> notes) {
    amounts.reportRounding(notes);
    spellings.report(notes);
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
            + " is not JSON. For Avro, add --schema-registry URL; Protobuf is not supported"
        : violation;
  }

  private static boolean startsObject(byte[] value, int start) {
    return new String(value, start, Math.min(value.length - start, 16), StandardCharsets.UTF_8)
        .strip()
        .startsWith("{");
  }

  private @Nullable String read(byte[] value, int start) {
    try (JsonParser json = JsonEvents.JSON.createParser(value, start, value.length - start)) {
      return json.nextToken() == JsonToken.START_OBJECT
          ? object.read(json)
          : "message: not an object (expected: a JSON object)";
    } catch (JsonProcessingException malformed) {
      return "message: " + JsonEvents.violation(malformed) + " (expected: a JSON object)";
    } catch (IOException undecodable) {
      return "message: binary data, such as Avro or Protobuf (expected: a JSON object)";
    }
  }

  private RowParser parser(String from) {
    return new RowParser(
        from,
        () -> LineSpan.NONE,
        TimeFormat.ofMessages(
            plan.timeFormat(), plan.timeZone(), metrics.timeZone(), plan.columns().changes()),
        amounts,
        normalizer,
        rejections.sink(from, rows::add));
  }
}
