package org.tallyring.cli.bench;

/** How the results of a load are written. */
enum BenchFormat {
  /** Lines for people. */
  TEXT,
  /** One JSON object on one line. */
  JSON
}
