package org.tallyring.files;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.StringReader;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.accesslog.DescribedForm;
import org.tallyring.files.accesslog.FieldsForm;
import org.tallyring.files.accesslog.LogForm;
import org.tallyring.files.content.Content;
import org.tallyring.files.content.TextEncoding;
import org.tallyring.files.workbook.Worksheet;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.RowOptions;
import org.tallyring.mapping.TextNormalizer;

/**
 * Detects a file's format, encoding and delimiter from its head. Command-line options take
 * precedence.
 *
 * <p>The head is the first 64 KiB, or the first 100 ms of a slow pipe. A problem that appears later
 * rejects only the affected rows.
 */
final class FileFormatDetector {

  private final ReplayPlan plan;
  private final String file;
  private final Content content;
  private final Dialect dialect;

  /** Describes the detected non-default settings, for the user. */
  private final List<String> findings = new ArrayList<>();

  private FileFormatDetector(ReplayPlan plan, String file, Content content, Dialect dialect) {
    this.plan = plan;
    this.file = file;
    this.content = content;
    this.dialect = dialect;
  }

  /**
   * Detects how to read a file.
   *
   * @throws ConnectorException if detection fails; the message names the option to set
   */
  static FileForm of(ReplayPlan plan, String file, Content content, Dialect dialect)
      throws IOException {
    FileForm form = new FileFormatDetector(plan, file, content, dialect).form();
    requireApplicable(plan.columns().rows(), form.format(), file);
    if (plan.columns().changes() && !form.format().isJson()) {
      throw ConnectorException.invalid(
          "--changes needs JSON, and " + file + " is not read as JSON");
    }
    return form;
  }

  private static void requireApplicable(RowOptions rows, ReplayFormat format, String file) {
    if ((rows.skipBots() || rows.skipStatic()) && !format.isLog()) {
      throw ConnectorException.invalid(
          (rows.skipBots() ? RowOptions.SKIP_BOTS : RowOptions.SKIP_STATIC)
              + " needs an access log, and "
              + file
              + " is not read as one; use --where to skip rows of other files");
    }
    if (!rows.fillDown().isEmpty() && !format.isTable()) {
      throw ConnectorException.invalid(
          "--fill-down needs a table (CSV, Excel or Parquet), and " + file + " is not one");
    }
  }

  private FileForm form() throws IOException {
    Path workbook = content.workbook();
    if (workbook != null) {
      return workbook(workbook);
    }
    if (plan.format() == ReplayFormat.XLSX || plan.sheet() != null) {
      String option = plan.sheet() == null ? "--format xlsx" : "--sheet " + plan.sheet();
      throw ConnectorException.invalid(
          option + " needs an Excel workbook, and " + file + " is not one");
    }
    Path parquet = content.parquet();
    if (parquet != null) {
      return new FileForm(
          ReplayFormat.PARQUET,
          "Parquet",
          plan.columns().metric() != null,
          ParquetRows.partitions(file),
          in -> ParquetRows.open(parquet, file, plan.columns()));
    }
    if (plan.format() == ReplayFormat.PARQUET) {
      throw ConnectorException.invalid(
          "--format parquet is given, but " + file + " is not a Parquet file");
    }
    Charset charset = charset();
    List<String> lines = lines(charset);
    ReplayFormat format = plan.format() == null ? format(lines) : plan.format();
    if (format.isLog()) {
      return log(lines, charset);
    }
    if (format.isJson()) {
      return json(format, lines, charset);
    }
    if (format == ReplayFormat.ITEMS) {
      return lineForm(format, false, charset, ItemsReader::new);
    }
    return delimited(format, lines, charset);
  }

  private ReplayFormat format(List<String> lines) {
    boolean table = plan.delimiter() != null || !plan.header();
    if (plan.logFormat() != null) {
      return ReplayFormat.LOG;
    }
    if (!table
        && SyntaxDetector.isLog(lines)
        && (LogColumns.areStandardFields(plan.columns()) || hasNoHeader(lines))) {
      return ReplayFormat.LOG;
    }
    return !table && SyntaxDetector.isJson(lines) ? ReplayFormat.JSONL : ReplayFormat.CSV;
  }

  /**
   * Whether columns are given by name although a log has neither a header nor JSON fields. Only the
   * log reader can then find the names, or list the valid ones.
   */
  private boolean hasNoHeader(List<String> lines) {
    String first = lines.get(0);
    return plan.columns().given().stream().noneMatch(ColumnRef::isNumber)
        && !first.startsWith("{")
        && (first.startsWith("#") || SyntaxDetector.isRequest(first));
  }

  private FileForm workbook(Path path) throws IOException {
    String given = plan.sheet();
    List<String> names = Worksheet.names(path);
    String sheet = given == null ? WorkbookRows.find(path, file, names, plan) : given;
    boolean chosen = given != null || names.size() == 1;
    findings.add("Excel workbook, sheet " + sheet + (chosen ? "" : " (--sheet names another)"));
    return new FileForm(
        ReplayFormat.XLSX,
        String.join(", ", findings),
        plan.columns().metric() != null,
        sheet,
        in -> new WorkbookRows(Worksheet.open(path, sheet), plan.columns(), plan.header()));
  }

  private FileForm log(List<String> lines, Charset charset) {
    String logFormat = plan.logFormat();
    LogForm form = logFormat == null ? SyntaxDetector.logForm(lines) : new DescribedForm(logFormat);
    if (plan.format() == null) {
      findings.add(form.name());
    }
    LogColumns columns =
        LogColumns.of(plan.columns(), logFormat == null ? FieldsForm.declaredIn(lines) : List.of());
    boolean methodIsMetric = plan.metric() == null && plan.columns().amounts().isEmpty();
    return lineForm(
        ReplayFormat.LOG,
        methodIsMetric || columns.metric() != null,
        charset,
        () ->
            new AccessLogReader(
                logFormat == null ? SyntaxDetector.logForm(lines) : form, columns, methodIsMetric));
  }

  private FileForm json(ReplayFormat format, List<String> lines, Charset charset)
      throws IOException {
    InputColumns columns =
        JsonNames.resolve(plan.columns(), new StringReader(String.join("\n", lines)));
    boolean hasMetrics = plan.columns().metric() != null;
    if (plan.format() == null) {
      findings.add("JSON");
    }
    if (SyntaxDetector.isJsonLines(lines)) {
      return lineForm(format, hasMetrics, charset, () -> new JsonLinesReader(columns));
    }
    return new FileForm(
        format,
        String.join(", ", findings),
        hasMetrics,
        /* section= */ "",
        in ->
            new JsonDocument(
                columns,
                new InputStreamReader(skipByteOrderMark(in, charset), charset.newDecoder())));
  }

  private FileForm delimited(ReplayFormat format, List<String> lines, Charset charset)
      throws IOException {
    String problem = DatabaseOutput.problem(lines, plan.columns());
    if (problem != null && plan.format() == null && plan.delimiter() == null) {
      throw ConnectorException.invalid(file + ": " + problem + ". --format csv reads it as it is");
    }
    Character given = plan.delimiter();
    if (plan.format() == null && given == null && SyntaxDetector.isItems(lines)) {
      if (plan.columns().keys().isEmpty()) {
        throw ConnectorException.invalid(
            "--format", "not given", "items, since " + file + " has several ids on a line");
      }
      findings.add("several ids on a line; --format items counts each");
    }
    if (plan.columns().keys().isEmpty() && !lines.isEmpty() && lines.get(0).contains(" HTTP/")) {
      throw ConnectorException.invalid(
          file
              + " looks like an access log in an unknown format; describe its lines with --log-format, or name columns by number with --no-header --delimiter ' ' --key N");
    }
    char defaultDelimiter = format == ReplayFormat.TSV ? '\t' : ',';
    char delimiter =
        given != null
            ? given
            : format == ReplayFormat.TSV
                ? defaultDelimiter
                : DelimiterDetector.find(lines, plan.columns(), plan.header());
    if (given == null && delimiter != defaultDelimiter) {
      String name =
          delimiter == '\t' ? "tabs" : delimiter == ' ' ? "spaces" : "\"" + delimiter + "\"";
      findings.add("fields separated by " + name);
    }
    // Programs write TSV without quoting, but spreadsheets quote some fields.
    boolean quoted = given != null ? format != ReplayFormat.TSV : delimiter != '\t';
    return lineForm(
        format,
        plan.columns().metric() != null,
        charset,
        () -> new DelimitedReader(plan.columns(), delimiter, quoted, plan.header(), dialect));
  }

  private interface ReaderFactory {
    RowReader create();
  }

  private FileForm lineForm(
      ReplayFormat format, boolean hasMetrics, Charset charset, ReaderFactory factory) {
    return new FileForm(
        format,
        String.join(", ", findings),
        hasMetrics,
        /* order= */ null,
        /* dateHours= */ false,
        charset,
        /* section= */ "",
        in -> RowSource.of(factory.create(), lineSource(in, charset)));
  }

  private Charset charset() throws IOException {
    Charset charset = plan.charset();
    if (charset != null) {
      return charset;
    }
    charset = TextEncoding.of(content.head(), content.isWhole());
    if (charset == null) {
      throw unknownEncoding(file, content.head());
    }
    if (!charset.equals(StandardCharsets.UTF_8)) {
      findings.add("encoding " + charset.name());
    }
    return charset;
  }

  /** The error for a file whose encoding cannot be detected. */
  static ConnectorException unknownEncoding(String file, byte[] head) {
    // Zero bytes occur in text only with UTF-16 or UTF-32, and otherwise indicate binary data.
    boolean zeros = new String(head, StandardCharsets.ISO_8859_1).indexOf('\0') >= 0;
    return ConnectorException.invalid(
        "--encoding",
        "not given",
        zeros
            ? "a text file, but "
                + file
                + " looks like binary data; if it is text, give its encoding,"
                + " for example UTF-16LE"
            : "the encoding of "
                + file
                + ", which is neither UTF-8 nor windows-1252, for example windows-1251, GBK"
                + " or Shift_JIS; or save it as UTF-8");
  }

  /** The non-blank lines of the head. */
  private List<String> lines(Charset charset) throws IOException {
    List<String> lines = new ArrayList<>();
    try (LineSource source = lineSource(new ByteArrayInputStream(head(content)), charset)) {
      LineSource.Line line = source.nextNonEmpty(RowHandler.NONE);
      while (line != null) {
        if (!TextNormalizer.isBlank(line.text())) {
          lines.add(line.text());
        }
        line = source.nextNonEmpty(RowHandler.NONE);
      }
    }
    return lines;
  }

  /** The head without a truncated last line. */
  static byte[] head(Content content) throws IOException {
    byte[] head = content.head();
    if (content.isWhole()) {
      return head;
    }
    int end = head.length;
    while (end > 0 && head[end - 1] != '\n' && head[end - 1] != '\r') {
      end--;
    }
    // A UTF-16 line ending has two bytes, and the search may have stopped after the first.
    boolean wide = end % 2 == 1 && end < head.length && head[end] == 0;
    return end == 0 ? head : Arrays.copyOf(head, wide ? end + 1 : end);
  }

  /** Opens the lines of a stream, transcoding UTF-16 and UTF-32 to UTF-8. */
  static LineSource lineSource(InputStream in, Charset charset) throws IOException {
    return TextEncoding.isWide(charset)
        ? new LineSource(TextEncoding.narrow(in, charset))
        : new LineSource(in, charset);
  }

  private static InputStream skipByteOrderMark(InputStream in, Charset charset) throws IOException {
    in.mark(4);
    byte[] mark = "\uFEFF".getBytes(charset);
    boolean marked =
        charset.newEncoder().canEncode('\uFEFF') && Arrays.equals(in.readNBytes(mark.length), mark);
    if (!marked) {
      in.reset();
    }
    return in;
  }
}
