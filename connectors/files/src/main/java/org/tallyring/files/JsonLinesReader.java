package org.tallyring.files;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.LineSource.Line;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.JsonEvents;
import org.tallyring.mapping.RowHandler;

/** Reads one JSON object per line. A malformed line does not affect the others. */
final class JsonLinesReader implements RowReader {

  private final JsonEvents object;

  JsonLinesReader(InputColumns columns) {
    object = JsonEvents.of(columns);
  }

  @Override
  public boolean readNext(LineSource lines, RowHandler handler) throws IOException {
    Line line = lines.nextNonEmpty(handler);
    if (line == null) {
      return false;
    }
    String violation;
    boolean empty = false;
    try (JsonParser parser = JsonEvents.JSON.createParser(line.text())) {
      parser.nextToken();
      empty = parser.currentToken() == null;
      violation = readLine(parser);
    } catch (JsonParseException | StreamConstraintsException e) {
      violation = "line: " + JsonEvents.violation(e) + " (expected: one JSON object)";
    }
    if (empty) {
      // The line has only a comment or whitespace.
      return true;
    }
    if (violation == null) {
      object.emit(line.number(), handler);
    } else {
      handler.rejected(line.number(), violation);
    }
    return true;
  }

  private @Nullable String readLine(JsonParser parser) throws IOException {
    if (parser.currentToken() != JsonToken.START_OBJECT) {
      return "line: not an object (expected: one JSON object)";
    }
    String violation = object.read(parser);
    if (violation != null) {
      return violation;
    }
    return parser.nextToken() == null
        ? null
        : "line: text after the object (expected: one JSON object)";
  }
}
