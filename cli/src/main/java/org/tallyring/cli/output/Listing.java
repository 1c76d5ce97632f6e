package org.tallyring.cli.output;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Rows that can be printed in any {@link OutputFormat}. A value is a string, number or boolean. */
public final class Listing {

  /** A value that is not known: null in JSON, and otherwise empty. */
  public static final Object UNKNOWN =
      new Object() {
        @Override
        public String toString() {
          return "";
        }
      };

  private static final String EMPTY_CELL = "-";

  private final String name;
  private final List<String> fields;
  private final List<List<Object>> rows = new ArrayList<>();

  /**
   * Creates an empty listing.
   *
   * @param name the name of the array in JSON
   * @param fields the column names
   */
  public Listing(String name, String... fields) {
    this.name = name;
    this.fields = List.of(fields);
  }

  /** Adds a row, one value for each field. */
  public Listing add(Object... values) {
    rows.add(List.of(values));
    return this;
  }

  public void print(OutputFormat format, PrintWriter out) {
    switch (format) {
      case TABLE -> {
        TextTable table =
            new TextTable(
                fields.stream()
                    .map(field -> field.replace('_', ' ').toUpperCase(Locale.ROOT))
                    .toArray(String[]::new));
        for (List<Object> row : rows) {
          table.add(row.stream().map(Listing::cell).toArray());
        }
        table.print(out);
      }
      case TSV -> {
        for (List<Object> row : rows) {
          out.println(String.join("\t", row.stream().map(Object::toString).toList()));
        }
      }
      case JSON -> JsonLine.print(out, this::writeTo);
    }
    out.flush();
  }

  /** Writes the rows as an array field of the open JSON object. */
  public void writeTo(JsonGenerator json) throws IOException {
    json.writeArrayFieldStart(name);
    for (List<Object> row : rows) {
      json.writeStartObject();
      for (int i = 0; i < row.size(); i++) {
        json.writeFieldName(fields.get(i));
        write(json, row.get(i));
      }
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  private static void write(JsonGenerator json, Object value) throws IOException {
    if (value.equals(UNKNOWN)) {
      json.writeNull();
    } else if (value instanceof Boolean bool) {
      json.writeBoolean(bool);
    } else if (value instanceof BigDecimal decimal) {
      json.writeNumber(decimal);
    } else if (value instanceof Number number) {
      json.writeNumber(number.longValue());
    } else {
      json.writeString(value.toString());
    }
  }

  private static Object cell(Object value) {
    if (value instanceof Boolean bool) {
      return bool ? "yes" : EMPTY_CELL;
    }
    return value.toString().isEmpty() ? EMPTY_CELL : value;
  }
}
