package org.tallyring.access.overload;

import org.jspecify.annotations.Nullable;

/** The kinds of call that queue separately within a namespace. */
public enum CallClass {
  /** A small write, a quota check or a count. */
  SINGLE(1),
  RANK(1),
  /** A large write. */
  BATCH(4),
  /** Any other query, or a page of an export. */
  SCAN(4);

  private static final int MAX_SINGLE_BYTES = 1 << 10;

  /** How much of the concurrency limit a call takes. */
  final int weight;

  CallClass(int weight) {
    this.weight = weight;
  }

  /**
   * Classifies a call. Returns null for those that never queue: probes, calls between servers,
   * streams, and the admin calls with which an operator responds to an overload.
   *
   * @param method the name of its RPC, with or without the service
   * @param bytes the size of its request; negative if unknown
   */
  public static @Nullable CallClass of(String method, long bytes) {
    return switch (method.substring(method.lastIndexOf('/') + 1)) {
      case "Record" -> bytes >= 0 && bytes <= MAX_SINGLE_BYTES ? SINGLE : BATCH;
      case "GetCounts" -> bytes <= MAX_SINGLE_BYTES ? SINGLE : SCAN;
      case "GetRank" -> RANK;
      case "RecordRecovered" -> BATCH;
      case "Query",
          "GetSeries",
          "GetTopK",
          "GetBreakdown",
          "GetTrending",
          "ListRanking",
          "ListIncrements",
          "ReadCounted" ->
          SCAN;
      default -> null;
    };
  }
}
