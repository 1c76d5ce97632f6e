package org.tallyring.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.google.common.hash.HashingInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.content.Content;
import org.tallyring.files.content.TextEncoding;
import org.tallyring.files.follow.LogPart;
import org.tallyring.mapping.LineSpan;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;

/**
 * The bytes that identify a file, whatever its name and compression.
 *
 * <p>A table, or JSON with times, is identified by its header and first row, so that a corrected
 * version is recognized. Any other text is identified by up to 64 KiB that it had at its first
 * import. So are access logs, followed files and files with event ids. A file whose rows are not
 * lines cannot grow, and is identified by all its content.
 *
 * @param head the first bytes, or a digest of the content
 * @param headName identifies all complete lines of the head
 * @param rowName identifies the header and the first row; null if they do not identify the file
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record FileStart(byte[] head, String headName, @Nullable String rowName) {

  static FileStart of(ReplayPlan plan, InputFile file, FileForm form, Content content)
      throws IOException {
    Charset charset = form.charset();
    if (charset == null) {
      byte[] digest = digest(file, form, content);
      return new FileStart(digest, LogPart.name(digest, digest.length), null);
    }
    byte[] head = content.head();
    FirstRow first = FirstRow.of(form, content);
    // UTF-16 and UTF-32 are transcoded, so their line offsets are not offsets into the head.
    boolean located = first.span.end() > 0 && !TextEncoding.isWide(charset);
    // Logs are never reissued with corrections, and distinct logs can start with the same line.
    boolean mayBeReissued =
        !form.format().isLog()
            && !file.isFollowed()
            && plan.columns().eventId() == null
            && (first.timed || form.format().isTable());
    return new FileStart(
        head,
        LogPart.nameOfHead(head, first.span.end()),
        located && mayBeReissued ? LogPart.name(head, (int) first.span.end()) : null);
  }

  private static byte[] digest(InputFile file, FileForm form, Content content) throws IOException {
    if (!file.isRegular()) {
      throw ConnectorException.invalid(
          "--source needs a regular file, or a stream with one event per line, and "
              + file.name()
              + " is neither");
    }
    Path path = content.parquet() == null ? content.workbook() : content.parquet();
    try (InputStream in = path == null ? content.in() : Files.newInputStream(path)) {
      HashingInputStream hashed = new HashingInputStream(Hashing.sha256(), in);
      hashed.transferTo(OutputStream.nullOutputStream());
      return Hashing.sha256()
          .newHasher()
          .putBytes(hashed.hash().asBytes())
          .putString(form.section(), UTF_8)
          .hash()
          .asBytes();
    }
  }

  /** Finds the first row in the head of a file. */
  private static final class FirstRow implements RowHandler {
    private LineSpan span = LineSpan.NONE;
    private boolean found;
    private boolean timed;

    static FirstRow of(FileForm form, Content content) throws IOException {
      FirstRow first = new FirstRow();
      try (RowSource rows =
          form.opener().open(new ByteArrayInputStream(FileFormatDetector.head(content)))) {
        rows.begin(first);
        while (!first.found && rows.readNext(first)) {
          first.span = first.found ? rows.span() : LineSpan.NONE;
        }
      }
      return first;
    }

    @Override
    public void row(RawRow row) {
      found = true;
      timed = row.time() != null;
    }
  }
}
