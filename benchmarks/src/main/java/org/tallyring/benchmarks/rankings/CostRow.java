package org.tallyring.benchmarks.rankings;

import org.jspecify.annotations.Nullable;

/** A load of {@link CostsRun}. */
enum CostRow {
  COUNT("count of a key, us", null),
  RANK("rank of a key, us", null),
  RECORD("`Record` of one increment, us", null),
  WRITES(new Rates(1_000, 0, 0, 0)),
  MANY_WRITES(new Rates(20_000, 0, 0, 0)),
  PACED_COUNTS(new Rates(0, 500, 0, 0)),
  PACED_RANKS(new Rates(0, 0, 100, 0)),
  PACED_RECORDS(new Rates(0, 0, 0, 100)),
  MIXED(new Rates(1_000, 600, 100, 200)),
  MIXED_WRITES(new Rates(10_000, 200, 30, 30)),
  IDLE("no traffic, 12 s later, cores", null),
  CLIENT_COUNT("count", "ZSCORE"),
  CLIENT_RANK("rank", "ZREVRANK"),
  CLIENT_BOARDS("rank in one of 20 countries", "ZREVRANK");

  final String title;

  /** The command that a row of the Java client is compared with; null for a row of CPU time. */
  final @Nullable String redisCommand;

  /** Null unless the row runs at fixed rates. */
  final @Nullable Rates rates;

  CostRow(String title, @Nullable String redisCommand) {
    this.title = title;
    this.redisCommand = redisCommand;
    rates = null;
  }

  CostRow(Rates rates) {
    title = rates.describe() + ", cores";
    redisCommand = null;
    this.rates = rates;
  }
}
