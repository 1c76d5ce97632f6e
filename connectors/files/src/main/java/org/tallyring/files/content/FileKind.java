package org.tallyring.files.content;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** File types that are identified by magic bytes at a fixed offset. */
enum FileKind {
  GZIP(0, "\u001F\u008B", null),
  /** Matches the block magic, because the leading "BZh" could start a column name. */
  BZIP2(4, "1AY&SY", null),
  XZ(0, "\u00FD7zXZ\0", null),
  ZSTD(0, "(\u00B5/\u00FD", null),
  ZIP(0, "PK\u0003\u0004", null),
  EMPTY_ZIP(0, "PK\u0005\u0006", "an empty zip archive"),
  TAR(257, "ustar", "a tar archive; extract it and import its files"),
  SEVEN_ZIP(0, "7z\u00BC\u00AF'\u001C", "a 7z archive; extract it and import its files"),
  RAR(0, "Rar!\u001A\u0007", "a rar archive; extract it and import its files"),
  OLD_WORKBOOK(
      0,
      "\u00D0\u00CF\u0011\u00E0",
      "a legacy or password-protected Excel workbook; save it as .xlsx without a"
          + " password, or as CSV"),
  PARQUET(0, "PAR1", null),
  AVRO(0, "Obj\u0001", "an Avro file; write it as CSV or JSON lines"),
  SQLITE(0, "SQLite format 3\0", "a SQLite database; write the table as CSV"),
  PDF(0, "%PDF-", "a PDF document; save the table as CSV");

  /** The number of bytes needed to identify every kind. */
  static final int HEAD_BYTES = 262;

  private final int offset;

  /** One ISO 8859-1 character per byte. */
  private final String magic;

  private final @Nullable String unsupportedReason;

  FileKind(int offset, String magic, @Nullable String unsupportedReason) {
    this.offset = offset;
    this.magic = magic;
    this.unsupportedReason = unsupportedReason;
  }

  /** Describes an unsupported file and its remedy; null if the kind is supported. */
  @Nullable String unsupportedReason() {
    return unsupportedReason;
  }

  /** Identifies a file by its head. Returns null for any other kind, including text. */
  static @Nullable FileKind of(byte[] head, int length) {
    for (FileKind kind : values()) {
      if (kind.matches(head, length)) {
        return kind;
      }
    }
    return null;
  }

  private boolean matches(byte[] head, int length) {
    return length >= offset + magic.length()
        && new String(head, offset, magic.length(), StandardCharsets.ISO_8859_1).equals(magic);
  }
}
