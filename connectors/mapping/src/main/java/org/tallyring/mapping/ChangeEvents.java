package org.tallyring.mapping;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads Debezium's change events. An insert adds its row, a delete retracts it, and an update does
 * both. A column names a field of the row, with or without {@code after.}, or of the envelope.
 *
 * <p>The event id of a change is derived from its log position, table, rows and metrics, and from
 * the {@code --event-id} column. Without a primary key, equal rows at one position therefore count
 * once: those of one COPY, and those of a snapshot unless it is PostgreSQL's and has {@code ts_ns}.
 * {@code --event-id ts_ns} counts them all, but redelivered changes too. With the primary key as
 * the event id, a snapshot's rows are deduplicated against an earlier snapshot.
 */
final class ChangeEvents implements JsonEvents {

  private static final JsonMapper TREES =
      JsonMapper.builder()
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  /** Starts an event id that {@link AmountParser#scopedId} must complete. */
  static final String DERIVED_ID = "\0change";

  private static final String WHOLE_ROWS_ADVICE =
      ", so the old row cannot be retracted. Make the database log whole rows:"
          + " REPLICA IDENTITY FULL in PostgreSQL, or binlog_row_image=FULL in MySQL";

  private final InputColumns columns;
  private final JsonObjectReader reader;
  private final String firstSnapshot;
  private final KeyOnlyDetector detector;
  private final List<String> times;
  private final List<String> keyAndAmounts;
  private final List<String> givenId;
  private ChangeEvent event = new ChangeEvent(MissingNode.getInstance(), MissingNode.getInstance());

  ChangeEvents(InputColumns columns, JsonObjectReader reader, String firstSnapshot) {
    this.columns = columns;
    this.reader = reader;
    this.firstSnapshot = firstSnapshot;
    detector = new KeyOnlyDetector(columns);
    times = fields(Stream.of(columns.time(), columns.clock()));
    keyAndAmounts = fields(Stream.concat(columns.keys().stream(), columns.numbers().stream()));
    givenId = fields(Stream.of(columns.eventId()));
  }

  /** The fields of the row or of the envelope at which the paths of columns start. */
  static List<String> fields(Stream<@Nullable ColumnRef> paths) {
    return paths
        .filter(Objects::nonNull)
        .map(path -> path.text().replaceFirst("^after\\.", "").split("\\.", 2)[0])
        .toList();
  }

  @Override
  public @Nullable String read(JsonParser parser) throws IOException {
    int depth = parser.getParsingContext().getNestingDepth();
    JsonNode message;
    try {
      message = TREES.readTree(parser);
    } catch (NumberFormatException outOfRange) {
      String violation = "number: " + parser.getText() + " (expected: an exponent within 32 bits)";
      // The caller may read the next event from the same parser.
      while (parser.getParsingContext().getNestingDepth() >= depth && parser.nextToken() != null) {
        parser.skipChildren();
      }
      return violation;
    }
    JsonNode schema = message.path("schema");
    try {
      event =
          message.has("schema") && message.path("payload").isObject()
              ? new ChangeEvent(ConnectValues.decode(message.get("payload"), schema, times), schema)
              : new ChangeEvent(message, MissingNode.getInstance());
    } catch (IllegalArgumentException malformed) {
      return "decimal: " + malformed.getMessage() + " (expected: Base64, as its schema declares)";
    }
    return event.is("") ? "op: missing (expected: a change event of Debezium)" : null;
  }

  @Override
  public void emit(long line, RowHandler handler) {
    boolean selectsSnapshots = false;
    for (RowCondition condition : columns.rows().where()) {
      String path = condition.column().text();
      String value = envelopeValue(path);
      // An event that is excluded need not be countable.
      if (value != null
          && condition.test(columns.withoutNull(value)) == RowCondition.Outcome.NOT_MET) {
        handler.skipped(line, condition.option());
        return;
      }
      selectsSnapshots |=
          path.equals("source.snapshot") && condition.operator() == RowCondition.Operator.EQUALS;
    }
    if (event.is("m")) {
      handler.leftOut(line);
      return;
    }
    requireCountable(line);
    String violation = violation(handler.state(), selectsSnapshots);
    if (violation != null) {
      handler.rejected(line, violation);
      return;
    }
    // A primary key identifies a snapshot's row even in another snapshot, but not a change.
    boolean keepsGivenId =
        event.is("r") && event.columns(event.after()).anyMatch(givenId::contains);
    String identity =
        keepsGivenId || !event.hasPosition() ? null : DERIVED_ID + keyAndAmounts + event.identity();
    if (event.is("u") || event.is("d")) {
      emit(line, handler, event.before(), identity, /* retracts= */ true);
    }
    if (!event.is("d")) {
      emit(line, handler, event.after(), identity, /* retracts= */ false);
    }
  }

  /** The value at a path of the envelope; null if it has none, or a column hides it. */
  private @Nullable String envelopeValue(String path) {
    String field = path.split("\\.", 2)[0];
    boolean isOfRow =
        field.equals("after")
            || event
                .columns(event.is("d") ? event.before() : event.after())
                .anyMatch(field::equals);
    return isOfRow ? null : event.envelope().at("/" + path.replace('.', '/')).asText(null);
  }

  private void requireCountable(long line) {
    String record = "record " + line;
    if (!List.of("c", "r", "u", "d").contains(event.field("op"))) {
      throw new MappingException(
          record + ": op", event.field("op"), "c, r, u or d; a truncation cannot be retracted");
    }
    if ((event.is("u") || event.is("d")) && !event.before().isObject()) {
      throw new MappingException(
          record
              + (event.isFlat()
                  ? " was flattened by ExtractNewRecordState, which drops before"
                  : " has no before")
              + WHOLE_ROWS_ADVICE);
    }
    for (String field : keyAndAmounts) {
      if (event.is("u") && event.after().has(field) && !event.before().has(field)) {
        throw new MappingException(record + " has no " + field + " in before" + WHOLE_ROWS_ADVICE);
      }
    }
    for (String field : givenId) {
      if (!event.hasPosition()
          && event.before().hasNonNull(field)
          && event.before().get(field).equals(event.after().get(field))) {
        throw new MappingException(
            record
                + " is an update that keeps its event id "
                + field
                + ", so the new row would be a duplicate. Omit the event id, or keep the field source in the events");
      }
    }
  }

  private @Nullable String violation(Map<String, String> state, boolean selectsSnapshots) {
    // Only the snapshot that a table starts with has rows that no other event adds.
    String snapshot = event.is("r") ? event.position() : "";
    String first = firstSnapshot;
    if (first.equals(ANY_SNAPSHOT)) {
      first = state.computeIfAbsent(event.table(), table -> snapshot);
    } else if (first.isEmpty() && event.hasPosition() && state.containsValue(snapshot)) {
      // An earlier request began it. Without a position, all snapshots look the same.
      first = snapshot;
    }
    boolean isIncremental = event.source("snapshot").equals("incremental");
    if (event.is("r") && (isIncremental || !first.equals(snapshot)) && !selectsSnapshots) {
      if (firstSnapshot.isEmpty() && !isIncremental) {
        return "op: a row of what may be a second snapshot, which would count twice."
            + " To skip it, add --where op!=r. If it is the table's first one, add first_snapshot="
            + snapshot;
      }
      return "op: a row of "
          + (isIncremental ? "an incremental" : "a second")
          + " snapshot, which may be counted already. If the counts lack rows or changes, count a new initial snapshot into a new metric";
    }
    return detector.isKeyOnly(event, state)
        ? "before: this delete seems to have only its primary key" + WHOLE_ROWS_ADVICE
        : null;
  }

  private void emit(
      long line, RowHandler handler, JsonNode row, @Nullable String identity, boolean retracts) {
    ObjectNode view = TREES.createObjectNode().setAll((ObjectNode) event.envelope());
    view.set("after", row);
    if (row instanceof ObjectNode fields) {
      view.setAll(fields);
    }
    try (JsonParser parser = view.traverse()) {
      parser.nextToken();
      String violation = reader.read(parser);
      if (violation == null) {
        reader.emit(line, handler, retracts, identity);
      } else {
        handler.rejected(line, violation);
      }
    } catch (IOException e) {
      throw new AssertionError("a tree is read from memory", e);
    }
  }
}
