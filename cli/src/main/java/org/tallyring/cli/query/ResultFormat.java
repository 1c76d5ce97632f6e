package org.tallyring.cli.query;

/** The output formats of a query. Other commands have no CSV. */
enum ResultFormat {
  TABLE,
  TSV,
  CSV,
  JSON
}
