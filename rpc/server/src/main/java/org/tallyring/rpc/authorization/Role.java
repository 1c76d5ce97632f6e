package org.tallyring.rpc.authorization;

import java.util.Locale;

/** A set of permissions, granted in one namespace or in all. */
public enum Role {
  /** Scrape {@code /metrics}. Granted only for the whole cluster. */
  METRICS,
  /** Query counts, rankings and events. Includes {@link #METRICS}. */
  READ,
  /** Record increments as blind writes, which reveal no count. */
  INGEST,
  /**
   * Record increments, also with quotas and returned counts, and set attributes. Includes {@link
   * #INGEST}.
   */
  WRITE,
  /** Change and delete definitions and data. Includes {@link #READ} and {@link #WRITE}. */
  ADMIN,
  /** Held by the cluster's servers. Includes all other roles and the internal RPCs. */
  PEER;

  /** Returns whether this role includes another. */
  boolean covers(Role other) {
    return this == other
        || this == PEER
        || (this == ADMIN && other != PEER)
        || (this == WRITE && other == INGEST)
        || (this == READ && other == METRICS);
  }

  /** Returns the name used in grants, such as {@code read}. */
  String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
