package org.tallyring.cli.output;

/** The output format of a command's result. */
public enum OutputFormat {
  /** Aligned columns, for people. */
  TABLE,
  /** Tab-separated fields, one row per line and no header, for scripts. */
  TSV,
  /** One JSON document on one line. */
  JSON
}
