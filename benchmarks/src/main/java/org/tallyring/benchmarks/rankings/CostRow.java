package org.tallyring.benchmarks.rankings;

import org.jspecify.annotations.Nullable;

/** A load of {@link CostsRun}. */
enum CostRow {
  COUNT("count of a key, us", null),
  RANK("rank of a key, us", null),
  RECORD("`Record` of one increment, us", null),
  WRITES("1,000 labelled writes/s, cores", null),
  MIXED(
      "those writes, and %s counts/s, %s ranks/s and %s `Record` calls/s, cores"
          .formatted(CostRow.MIXED_COUNTS, CostRow.MIXED_RANKS, CostRow.MIXED_RECORDS),
      null),
  IDLE("no traffic, 12 s later, cores", null),
  CLIENT_COUNT("count", "ZSCORE"),
  CLIENT_RANK("rank", "ZREVRANK"),
  CLIENT_BOARDS("rank in one of 20 countries", "ZREVRANK");

  // The calls per second of MIXED.
  static final int MIXED_COUNTS = 600;
  static final int MIXED_RANKS = 100;
  static final int MIXED_RECORDS = 200;

  final String title;

  /** The command that a row of the Java client is compared with; null for a row of CPU time. */
  final @Nullable String redisCommand;

  CostRow(String title, @Nullable String redisCommand) {
    this.title = title;
    this.redisCommand = redisCommand;
  }
}
