package org.tallyring.export.archive;

import com.google.common.collect.Iterables;
import com.google.common.hash.BloomFilter;
import com.google.common.hash.Funnels;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.internal.v1.ArchiveCommit;

/**
 * Decides which event ids a replay sends: those that are still within the target's horizon, each
 * once. Not thread-safe.
 *
 * <p>The source may have counted an id twice, a horizon apart or around an undo. A replay brings
 * the two closer together, and the target would drop the second. A Bloom filter finds them; a false
 * positive costs an id, never a count.
 */
final class ReplayedIds {

  private static final double FALSE_POSITIVE_RATE = 1e-9;
  private static final double MAX_FILTER_BITS = 1L << 30;

  /** Covers late expiry, and the difference between this clock and the cluster's. */
  private static final long MARGIN_MILLIS = 3_600_000;

  private final Archive archive;
  private final ArchiveCommit last;
  private final long counted;
  private final Predicate<ArchivedRow> wasReplayed;
  private final ReleasedIds released;
  private final long sentSinceMillis;
  private final long rememberedSinceMillis;
  private @Nullable BloomFilter<CharSequence> used;
  private long dropped;
  private boolean lacksFiles;

  /**
   * Reads nothing until a row has a recent id.
   *
   * @param counted the highest position of earlier replays
   * @param wasReplayed selects the rows up to there that this replay does not send again
   */
  ReplayedIds(
      Archive archive,
      ArchiveCommit last,
      long horizonMillis,
      long counted,
      Predicate<ArchivedRow> wasReplayed,
      ReleasedIds released) {
    this.archive = archive;
    this.last = last;
    this.counted = counted;
    this.wasReplayed = wasReplayed;
    this.released = released;
    sentSinceMillis = System.currentTimeMillis() - horizonMillis;
    rememberedSinceMillis = sentSinceMillis - horizonMillis - MARGIN_MILLIS;
  }

  /** Whether to send the id of the next event. */
  boolean claim(ArchivedRow row) {
    long accepted = row.acceptedAt().toEpochMilli();
    if (row.eventId().isEmpty()
        || accepted < (row.position() <= counted ? rememberedSinceMillis : sentSinceMillis)) {
      return false;
    }
    used = used == null ? load() : used;
    boolean isFirst = used.put(identity(row));
    // The target of a recount keeps the id of an undone event.
    if (row.isUndo()) {
      return false;
    }
    dropped += isFirst || row.position() <= counted ? 0 : 1;
    return isFirst && accepted >= sentSinceMillis;
  }

  private static String identity(ArchivedRow row) {
    return row.eventId() + '\0' + row.key();
  }

  private BloomFilter<CharSequence> load() {
    List<ArchiveHistory.DataFile> files;
    try {
      files =
          new ArchiveHistory(
                  archive, ArchiveHistory.firstSince(archive, last, rememberedSinceMillis), last)
              .files();
    } catch (IOException e) {
      throw ConnectorException.failed(
          "cannot read "
              + archive.describe("")
              + ": "
              + e.getMessage()
              + ". Run the replay again to resume",
          e);
    }
    // A tiny filter misses its rate.
    long rows = Math.max(100_000, files.stream().mapToLong(ArchiveHistory.DataFile::rows).sum());
    BloomFilter<CharSequence> filter =
        BloomFilter.create(
            Funnels.unencodedCharsFunnel(),
            rows,
            Math.max(FALSE_POSITIVE_RATE, Math.pow(0.5, Math.log(2) * MAX_FILTER_BITS / rows)));
    long upTo = released.isEmpty() ? counted : Long.MAX_VALUE;
    for (ArchiveHistory.DataFile file : Iterables.filter(files, each -> each.start() <= upTo)) {
      try {
        archive.readRows(
            file,
            row -> {
              if (!row.eventId().isEmpty()
                  && ((row.position() <= counted && wasReplayed.test(row))
                      || released.areNamedBy(row))) {
                filter.put(identity(row));
              }
            });
      } catch (IOException gone) {
        lacksFiles = true;
      }
    }
    return filter;
  }

  void report(long duplicates, Consumer<String> notes) {
    if (dropped > 0) {
      notes.accept(
          dropped + " events were counted without their ids, which earlier events may have used");
    }
    if (lacksFiles && duplicates > 0) {
      notes.accept(
          "recent files are missing, so the duplicates may include events that reused an expired id");
    }
  }
}
