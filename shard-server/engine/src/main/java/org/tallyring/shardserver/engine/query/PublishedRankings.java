package org.tallyring.shardserver.engine.query;

import java.util.List;

/**
 * An immutable snapshot of the rankings of a range's open windows, for readers on other threads.
 *
 * @param version incremented by each publication that differs from the previous one; 0 for a range
 *     that has nothing to publish. Not persisted: a new owner restarts at 0
 * @param oldestBase a reader of an earlier version may hold rankings whose counts were removed, and
 *     must replace them all
 * @param publishedAtMillis the rankings include every write acknowledged before this time
 * @param rankings the windows that have counts
 * @param lateCorrections the metrics that were ever corrected
 */
public record PublishedRankings(
    long version,
    long oldestBase,
    long publishedAtMillis,
    List<PublishedRanking> rankings,
    List<LateCorrections> lateCorrections) {

  /**
   * Counts the corrections to a metric's final windows.
   *
   * @param batches the number of batches that corrected a final window
   */
  public record LateCorrections(long namespaceUid, String metric, long batches) {}

  public PublishedRankings {
    rankings = List.copyOf(rankings);
    lateCorrections = List.copyOf(lateCorrections);
  }

  /** Returns a copy confirmed as still current at the given time. */
  public PublishedRankings asOf(long millis) {
    return new PublishedRankings(version, oldestBase, millis, rankings, lateCorrections);
  }

  /** The rankings whose content is newer than a version. */
  public List<PublishedRanking> changedSince(long version) {
    return rankings.stream().filter(ranking -> ranking.changedAtVersion() > version).toList();
  }
}
