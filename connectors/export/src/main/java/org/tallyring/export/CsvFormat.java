package org.tallyring.export;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.topology.name.SpreadsheetText;

/**
 * Writes CSV with a header line. Keys and label values are escaped as in the CSV of queries. An
 * import recognizes the header, and reverses that.
 *
 * @param forSpreadsheets whether to write a byte order mark, without which a spreadsheet assumes
 *     the locale's encoding
 * @param by the names of the label columns
 */
public record CsvFormat(boolean forSpreadsheets, List<String> by) implements FileFormat {

  private static final char BYTE_ORDER_MARK = '\uFEFF';

  @Override
  public String extension() {
    return "csv";
  }

  @Override
  public Rows begin(
      OutputStream out, String namespace, MetricWindow window, long revision, int scale)
      throws IOException {
    Writer writer = new BufferedWriter(new OutputStreamWriter(out, StandardCharsets.UTF_8));
    if (forSpreadsheets) {
      writer.write(BYTE_ORDER_MARK);
    }
    writer.write(String.join(",", COLUMNS));
    for (String label : by) {
      writer.write("," + FileFormat.labelColumn(label));
    }
    writer.write('\n');
    // Names and times need neither quotes nor escapes.
    String windowCells =
        "%s,%s,%s,%s,%s,"
            .formatted(namespace, window.metric(), window.kind(), window.start(), window.end());
    return new Rows() {
      @Override
      public void write(RankedRow row, Map<String, String> labels) throws IOException {
        writer.write(windowCells + row.getRank());
        writer.write("," + SpreadsheetText.csvCell(row.getKey().toStringUtf8()));
        writer.write("," + Decimals.of(row.getCount(), scale) + "," + revision);
        for (String value : labels.values()) {
          writer.write("," + SpreadsheetText.csvCell(value));
        }
        writer.write('\n');
      }

      @Override
      public void close() throws IOException {
        writer.close();
      }
    };
  }
}
