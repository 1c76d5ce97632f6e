package org.tallyring.files;

import com.google.common.primitives.Bytes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.content.Content;
import org.tallyring.mapping.DecimalMark;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.NumberReader;
import org.tallyring.mapping.Quantity;
import org.tallyring.mapping.RowCondition;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.RowOptions;

/**
 * Reads a file before its import, to decide what later rows reveal about earlier ones. Of a stream
 * it reads only the head.
 *
 * @param content is not consumed
 */
record FileScanner(ReplayPlan plan, InputFile file, Content content, Consumer<String> notes) {

  /** See {@link QuoteDetector#decide}. */
  @Nullable Quoting quoting(FileForm form) throws IOException {
    if (plan.quoting() != null || !form.format().isDelimited()) {
      return plan.quoting();
    }
    try (RowSource rows = form.opener().open(open())) {
      QuoteDetector detector = rows.quotes();
      if (detector == null || !mayHaveQuote()) {
        return null;
      }
      CheckedFiles.readAll(rows, RowHandler.NONE, /* whole= */ false, read -> false);
      return detector.decide(file.name(), notes);
    }
  }

  /** Saves parsing most files once more. */
  private boolean mayHaveQuote() {
    try (InputStream in = open()) {
      byte[] buffer = new byte[Content.HEAD_BYTES];
      while (in.read(buffer) >= 0) {
        if (Bytes.contains(buffer, (byte) '"')) {
          return true;
        }
      }
      return false;
    } catch (IOException reportedByTheImport) {
      return true;
    }
  }

  /** Whether the leading rows are totals. It reads on only if they are named like one. */
  boolean startsWithTotal(FileForm form, NumberReader numbers) throws IOException {
    if (!TotalRows.applies(plan, form) || !(file.isRegular() || content.isWhole())) {
      return false;
    }
    try (RowSource rows = form.opener().open(open())) {
      TotalRows totals =
          new TotalRows(
              plan, Dialect.DEFAULT, numbers, rows::span, /* keepsOrder= */ false, RowHandler.NONE);
      CheckedFiles.readAll(rows, totals, /* whole= */ false, read -> !totals.mayStartWithTotal());
      return totals.finish();
    }
  }

  /**
   * Returns the mapping with the decimal marks of the columns that conditions compare as numbers.
   *
   * @param counted the lines of earlier imports; null if there are none
   */
  InputColumns withConditionMarks(Dialect dialect, @Nullable CountedLines counted)
      throws IOException {
    RowOptions options = plan.columns().rows();
    Map<RowCondition, @Nullable DecimalMark> marks = new HashMap<>();
    for (RowCondition condition : options.where()) {

      if (condition.isNumeric() && condition.mark() == null) {
        marks.put(condition, mark(condition, dialect, counted));
      }
    }
    return plan.columns()
        .with(options.withConditions(each -> each.withDefaultMark(marks.get(each))));
  }

  private @Nullable DecimalMark mark(
      RowCondition condition, Dialect dialect, @Nullable CountedLines counted) throws IOException {
    ReplayPlan probe = plan.with(plan.columns().withOnlyDelta(condition.column()));
    NumberReader numbers = new NumberReader(probe.columns(), Map.of(), null);
    try (RowSource rows =
        FileFormatDetector.of(probe, file.name(), content, dialect).opener().open(open())) {
      DecimalMarkDetector detector =
          new DecimalMarkDetector(
              probe,
              file.name(),
              numbers,
              metric -> 0,
              () -> counted != null && !counted.isNew(rows.span()));
      RowHandler relevant =
          row -> {
            String cell = Objects.requireNonNull(row.amounts().delta());
            Quantity number = numbers.parse(cell);
            // A cell needs no mark if both give the same result.
            if (number != null
                && (!number.isAmbiguous()
                    || condition.test(cell) == RowCondition.Outcome.UNKNOWN)) {
              detector.row(row);
            }
          };
      CheckedFiles.readAll(rows, relevant, /* whole= */ false, read -> false);
      return detector.decide(!file.isRegular(), notes).get(0);
    }
  }

  private InputStream open() throws IOException {
    return file.isRegular()
        ? file.open()
        : new ByteArrayInputStream(FileFormatDetector.head(content));
  }
}
