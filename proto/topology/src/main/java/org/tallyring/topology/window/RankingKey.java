package org.tallyring.topology.window;

/** Identifies a metric's ranking in whichever window of a level is open. */
public record RankingKey(long namespaceUid, String metric, WindowLevel level) {

  public static RankingKey of(WindowKey window) {
    return new RankingKey(window.namespaceUid(), window.metric(), window.level());
  }
}
