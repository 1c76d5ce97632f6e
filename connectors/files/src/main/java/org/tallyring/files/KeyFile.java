package org.tallyring.files;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.content.Content;
import org.tallyring.files.content.TextEncoding;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.TextNormalizer;
import org.tallyring.topology.name.KeyRules;

/** Reads a file with one key per line. */
public final class KeyFile {

  private KeyFile() {}

  /**
   * Reads all keys, skipping empty lines.
   *
   * @param exact whether to keep keys verbatim, including surrounding whitespace
   * @param given the encoding; null to detect it
   * @param rejections receives the lines that are not valid keys
   * @throws IOException if the file cannot be read to its end
   */
  public static void read(
      InputFile file,
      boolean exact,
      @Nullable Charset given,
      Rejections rejections,
      Consumer<byte[]> consumer)
      throws IOException {
    TextNormalizer normalizer = new TextNormalizer(exact);
    RowHandler handler =
        new RowHandler() {
          @Override
          public void row(RawRow row) {
            byte[] bytes = normalizer.of(row.key()).getBytes(StandardCharsets.UTF_8);
            String violation = KeyRules.violation(bytes, 0, bytes.length);
            if (violation == null) {
              consumer.accept(bytes);
            } else {
              rejected(row.line(), violation);
            }
          }

          @Override
          public void rejected(long line, String reason) {
            rejections.add(file.name() + ":" + line, reason);
          }
        };
    try (Content content = file.content(bytes -> {});
        LineSource lines =
            FileFormatDetector.lineSource(content.in(), charset(file, content, given))) {
      LineSource.Line line = lines.nextNonEmpty(handler);
      while (line != null) {
        if (exact || !TextNormalizer.isBlank(line.text())) {
          handler.row(RawRow.ofKey(line.number(), line.text()));
        }
        line = lines.nextNonEmpty(handler);
      }
    }
  }

  private static Charset charset(InputFile file, Content content, @Nullable Charset given)
      throws IOException {
    if (content.workbook() != null) {
      throw new IOException("it is an Excel workbook; save the column of keys as text");
    }
    Charset charset = given == null ? TextEncoding.of(content.head(), content.isWhole()) : given;
    if (charset == null) {
      throw FileFormatDetector.unknownEncoding(file.name(), content.head());
    }
    return charset;
  }
}
