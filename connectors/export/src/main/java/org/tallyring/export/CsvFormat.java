package org.tallyring.export;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVPrinter;
import org.tallyring.proto.v1.RankedRow;

/**
 * Comma-separated values with a line of headings.
 *
 * @param forSpreadsheets whether a spreadsheet is to read it: such programs take text for a formula
 *     that begins like one, and for the encoding of their country what does not say that it is
 *     UTF-8
 */
public record CsvFormat(boolean forSpreadsheets) implements FileFormat {

  private static final CSVFormat FORMAT =
      CSVFormat.DEFAULT.builder().setRecordSeparator('\n').get();

  private static final char BYTE_ORDER_MARK = '\uFEFF';

  @Override
  public String extension() {
    return "csv";
  }

  @Override
  public Rows begin(OutputStream out, String namespace, MetricWindow window, long revision)
      throws IOException {
    Writer writer = new BufferedWriter(new OutputStreamWriter(out, StandardCharsets.UTF_8));
    if (forSpreadsheets) {
      writer.write(BYTE_ORDER_MARK);
    }
    CSVPrinter csv = new CSVPrinter(writer, FORMAT);
    csv.printRecord(
        "namespace", "metric", "window", "start", "end", "rank", "key", "count", "revision");
    return new Rows() {
      @Override
      public void write(RankedRow row) throws IOException {
        csv.printRecord(
            namespace,
            window.metric(),
            window.kind(),
            window.start(),
            window.end(),
            row.getRank(),
            text(row.getKey().toStringUtf8()),
            row.getCount(),
            revision);
      }

      @Override
      public void close() throws IOException {
        csv.close(true);
      }
    };
  }

  private String text(String key) {
    return forSpreadsheets && "=+-@".indexOf(key.charAt(0)) >= 0 ? "'" + key : key;
  }
}
