package org.tallyring.benchmarks.rankings;

import org.jspecify.annotations.Nullable;

/** A load of {@link CostsRun}. */
enum CostRow {
  COUNT("count of a key, us"),
  RANK("rank of a key, us"),
  RECORD("`Record` of one increment, us"),
  WRITES(new Rates(1_000, 0, 0, 0)),
  MANY_WRITES(new Rates(20_000, 0, 0, 0)),
  PACED_COUNTS(new Rates(0, 500, 0, 0)),
  PACED_RANKS(new Rates(0, 0, 100, 0)),
  PACED_RECORDS(new Rates(0, 0, 0, 100)),
  MIXED(new Rates(1_000, 600, 100, 200)),
  MIXED_WRITES(new Rates(10_000, 200, 30, 30)),
  IDLE("no traffic, 12 s later, cores");

  final String title;

  /** Null unless the row runs at fixed rates. */
  final @Nullable Rates rates;

  CostRow(String title) {
    this.title = title;
    rates = null;
  }

  CostRow(Rates rates) {
    title = rates.describe() + ", cores";
    this.rates = rates;
  }
}
