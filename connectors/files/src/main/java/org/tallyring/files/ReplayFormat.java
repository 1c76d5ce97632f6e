package org.tallyring.files;

import java.util.Locale;

/** How a file is written. */
public enum ReplayFormat {
  /** Fields separated by commas, enclosed in quotes where they hold a comma or a quote. */
  CSV,
  /** Fields separated by tabs, enclosed in quotes only by spreadsheets. */
  TSV,
  /** JSON objects: one a line, in a list, or over several lines. */
  JSONL,
  /** The same. */
  JSON,
  /** An Excel workbook. */
  XLSX,
  /** An Apache Parquet file. */
  PARQUET,
  /** An access log. */
  LOG,
  /** The same; Apache's name for one of its forms. */
  COMBINED,
  /** A session of item ids a line. */
  ITEMS;

  /** As the command line names it. */
  public String optionText() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Whether it is one of an access log. */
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

  /** Whether its files have JSON objects. */
  boolean isJson() {
    return this == JSONL || this == JSON;
  }

  /** Whether its rows are lines with fields between delimiters. */
  public boolean isDelimited() {
    return this == CSV || this == TSV;
  }
}
