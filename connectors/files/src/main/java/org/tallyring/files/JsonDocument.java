package org.tallyring.files;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.Reader;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.JsonEvents;
import org.tallyring.mapping.RowHandler;

/** Reads JSON objects that are in an array, or are concatenated and may span lines. */
final class JsonDocument implements RowSource {

  private final JsonEvents object;
  private final JsonParser parser;

  JsonDocument(InputColumns columns, Reader text) throws IOException {
    object = JsonEvents.of(columns);
    parser = JsonEvents.JSON.createParser(text);
  }

  @Override
  public void begin(RowHandler handler) {}

  @Override
  public boolean readNext(RowHandler handler) throws IOException {
    try {
      JsonToken token = parser.nextToken();
      while (token == JsonToken.START_ARRAY || token == JsonToken.END_ARRAY) {
        token = parser.nextToken();
      }
      if (token == null) {
        return false;
      }
      long line = parser.currentTokenLocation().getLineNr();
      if (token != JsonToken.START_OBJECT) {
        handler.rejected(line, "value: not an object (expected: JSON objects)");
        return true;
      }
      String violation = object.read(parser);
      if (violation == null) {
        object.emit(line, handler);
      } else {
        handler.rejected(line, violation);
      }
      return true;
    } catch (JsonProcessingException e) {
      // The parser cannot resynchronize at the next object.
      String where =
          JsonEvents.isTruncatedInput(e) ? "" : "line " + e.getLocation().getLineNr() + ": ";
      throw new IOException(where + JsonEvents.violation(e), e);
    }
  }

  @Override
  public void close() throws IOException {
    parser.close();
  }
}
