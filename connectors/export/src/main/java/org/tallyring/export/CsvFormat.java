package org.tallyring.export;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVPrinter;
import org.apache.commons.csv.QuoteMode;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.topology.name.SpreadsheetText;

/**
 * Writes CSV with a header line.
 *
 * <p>Spreadsheets in some locales split cells at semicolons. So a formula is also escaped after a
 * semicolon, a tab or a line break, and such a key is quoted.
 *
 * @param forSpreadsheets whether to escape keys that a spreadsheet would evaluate as formulas, and
 *     to write a byte order mark, without which it assumes the locale's encoding
 * @param by the names of the label columns
 */
public record CsvFormat(boolean forSpreadsheets, List<String> by) implements FileFormat {

  private static final CSVFormat FORMAT =
      CSVFormat.DEFAULT.builder().setRecordSeparator('\n').get();

  private static final CSVFormat QUOTED = FORMAT.builder().setQuoteMode(QuoteMode.ALL).get();

  /** Spreadsheets also split at semicolons and tabs, depending on the locale. */
  private static final Pattern OTHER_SEPARATOR = Pattern.compile("[;\\t]");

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
    CSVPrinter csv = new CSVPrinter(writer, FORMAT);
    csv.printRecord(Stream.concat(COLUMNS.stream(), by.stream().map(FileFormat::labelColumn)));
    return new Rows() {
      @Override
      public void write(RankedRow row, Map<String, String> labels) throws IOException {
        FORMAT.print(namespace, writer, true);
        for (Object value :
            List.of(window.metric(), window.kind(), window.start(), window.end(), row.getRank())) {
          FORMAT.print(value, writer, false);
        }
        printText(row.getKey().toStringUtf8(), writer);
        FORMAT.print(Decimals.of(row.getCount(), scale), writer, false);
        FORMAT.print(revision, writer, false);
        for (String value : labels.values()) {
          printText(value, writer);
        }
        FORMAT.println(writer);
      }

      @Override
      public void close() throws IOException {
        csv.close(true);
      }
    };
  }

  private void printText(String text, Writer writer) throws IOException {
    if (forSpreadsheets) {
      CSVFormat format = OTHER_SEPARATOR.matcher(text).find() ? QUOTED : FORMAT;
      format.print(SpreadsheetText.escape(text), writer, false);
    } else {
      FORMAT.print(text, writer, false);
    }
  }
}
