package org.tallyring.files;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;

/**
 * Collects a reader's rows and rejections. A row is {@code line|key|time|metric|delta}, followed by
 * {@code |event id}, {@code |user} and labels if present.
 */
final class ReadRows implements RowHandler {

  final List<String> rows = new ArrayList<>();
  final List<String> rejected = new ArrayList<>();

  static ReadRows of(RowReader reader, String text) {
    return of(reader, text.getBytes(StandardCharsets.UTF_8));
  }

  static ReadRows of(RowReader reader, byte[] bytes) {
    ReadRows read = new ReadRows();
    try (LineSource lines = new LineSource(new ByteArrayInputStream(bytes))) {
      reader.begin(lines, read);
      while (reader.readNext(lines, read)) {
        // The handler collects the rows.
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return read;
  }

  @Override
  public void row(RawRow row) {
    String text =
        row.line()
            + "|"
            + row.key()
            + "|"
            + row.time()
            + "|"
            + row.amounts().metric()
            + "|"
            + row.amounts().delta();
    rows.add(
        text
            + (row.eventId() == null ? "" : "|" + row.eventId())
            + (row.user() == null ? "" : "|" + row.user())
            + (row.labels().isEmpty() ? "" : row.labels()));
  }

  @Override
  public void rejected(long line, String reason) {
    rejected.add(line + ": " + reason);
  }

  /** The numbers of the rejected lines. */
  List<Integer> rejectedLines() {
    return rejected.stream()
        .map(text -> Integer.valueOf(text.substring(0, text.indexOf(':'))))
        .toList();
  }
}
