package org.tallyring.files;

import java.util.Locale;

/** The input formats of an import. */
public enum ReplayFormat {
  /** Comma-separated fields, quoted if they contain a comma or a quote. */
  CSV,
  /** Tab-separated fields, which only spreadsheets quote. */
  TSV,
  /** JSON objects: one per line, in an array, or spanning several lines. */
  JSONL,
  /** An alias of {@link #JSONL}. */
  JSON,
  /** An Excel workbook. */
  XLSX,
  /** An Apache Parquet file. */
  PARQUET,
  /** An access log. */
  LOG,
  /** An access log, by Apache's name for its combined format. */
  COMBINED,
  /** One visitor session per line, as a list of item ids. */
  ITEMS;

  /** The value of {@code --format}. */
  public String optionText() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Whether this is an access log format. */
  public boolean isLog() {
    return this == LOG || this == COMBINED;
  }

  /** Whether its cells can be dates or numbers instead of strings. */
  boolean hasTypedCells() {
    return this == XLSX || this == PARQUET;
  }

  /** Whether its rows have cells at fixed positions. */
  boolean isTable() {
    return isDelimited() || hasTypedCells();
  }

  boolean isJson() {
    return this == JSONL || this == JSON;
  }

  /** Whether its rows are lines with fields between delimiters. */
  public boolean isDelimited() {
    return this == CSV || this == TSV;
  }
}
