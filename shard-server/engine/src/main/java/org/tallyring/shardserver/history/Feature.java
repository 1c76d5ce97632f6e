package org.tallyring.shardserver.history;

/**
 * The changes to what a range stores, or to what applying an entry does, by the {@link
 * StorageFormat} that introduced them. The engine consults the range's format, so that an old
 * journal replays as it was applied. Nothing else needs a feature up to {@link
 * StorageFormat#OLDEST_WRITTEN}, because every new entry is applied with at least that format.
 */
public enum Feature {
  /** History files, corrections and decimals. */
  HISTORY_FILES(3),
  /** Definitions and restores advance journal time, from which a first key TTL runs. */
  TIMED_ENTRIES(4),
  /** An event id stays valid when its key is deleted or loses its slot. */
  RESERVED_SLOTS(4),
  /** Strategy swaps and restores keep the activity of keys, cutoffs and cached results valid. */
  COMPLETE_SWAPS(4),
  /** A late hit invalidates cached spans. */
  LATE_HITS(4),
  /** A deleted namespace loses its threshold events. */
  ERASED_EVENTS(4),
  /** Deletions of keys from one metric. */
  METRIC_KEY_DELETIONS(5),
  /** Sessions are stored compactly, and request ids are deleted with their namespace. */
  NAMESPACE_SESSIONS(5),
  /** Sketches move to history files. */
  STORED_SKETCHES(5),
  /** Quotas hold through refunds, swaps and a key TTL, and empty batches expire hits. */
  STRICT_QUOTAS(5),
  /** A namespace can be stored as one record, and so be evicted. */
  EVICTION(5),
  /** Records and pages leave the heap, and each namespace has its own files. */
  BLOBS(6),
  /** Threshold events are retained per namespace. */
  EVENT_BACKLOGS(6),
  /** Rules have incidents, the model of usual counts, and a watermark per row. */
  INCIDENTS(6),
  /** A retried request keeps its outcome after a change of definitions or a restore. */
  REQUEST_CONTEXTS(6),
  /** A fixed window retains its hits one bucket longer. */
  EXTENDED_HITS(6),
  /** A swap from heavy hitters leaves exact buckets and, to another size, closed ones alone. */
  LAZY_SKETCH_SWAPS(7),
  /** A span rule finds a later span although negative deltas lie next to it. */
  SPAN_DECREMENTS(7),
  /** Nothing expires by unconfirmed time, and journal time can return. */
  CONFIRMED_TIME(7),
  /** Incidents span windows and stay out of the usual count, and rules can be in percent of it. */
  LASTING_INCIDENTS(7),
  /** Recovered batches restore source positions, and a restore completes a finished undo. */
  RECOVERED_BATCHES(8),
  /** An increment ends no incident with the windows of an outage that is not yet journaled. */
  PENDING_OUTAGES(8),
  /** Of several restored copies of a keyless event id, the last one stays. */
  LAST_RESTORED_ID(9),
  /** The span of a quota excludes the retained hits that are dated after its time. */
  SPANS_UNTIL_NOW(10),
  /** A quota whose dates have not begun can be retried when they do. */
  EARLY_QUOTA_DATES(10),
  /** A label's first values are exempt from its daily limit, which affects no other label. */
  SEPARATE_LABEL_LIMITS(11),
  /** Request ids move to history files. */
  STORED_REQUESTS(11),
  /** Attributes of keys. */
  ATTRIBUTES(11),
  /** A range retains the source parts of only the latest imported files. */
  EXPIRING_IMPORTS(11);

  private final int format;

  Feature(int format) {
    this.format = format;
  }

  /** The first format that has it. */
  public int format() {
    return format;
  }

  public boolean isIn(int other) {
    return other >= format;
  }
}
