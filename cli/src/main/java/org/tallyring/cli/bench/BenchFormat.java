package org.tallyring.cli.bench;

/** The output format of a benchmark report. */
enum BenchFormat {
  /** Human-readable lines. */
  TEXT,
  /** One JSON object on one line. */
  JSON
}
