package org.tallyring.shardserver.engine.query;

import java.util.OptionalLong;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.topology.window.WindowKey;

/**
 * The ranking of one open window.
 *
 * @param changedAtVersion the first publication with this content
 * @param floor the count below which keys are omitted; {@link RankingFloors#NONE} if the ranking is
 *     the full top K
 * @param total the sum of all counts of the window; empty if there is none
 */
public record PublishedRanking(
    long changedAtVersion, WindowKey window, Ranking ranking, long floor, OptionalLong total) {}
