package org.tallyring.shardserver.engine.query;

import java.util.OptionalLong;
import org.tallyring.shardserver.engine.counts.Ranking;
import org.tallyring.topology.window.WindowKey;

/**
 * The ranking of one open window.
 *
 * @param changedAtVersion the first publication with this content
 * @param window the window
 * @param ranking its content
 * @param floor the count below which keys are left out; {@link RankingFloors#NONE} if the ranking
 *     holds the best K of all
 * @param total the sum of all counts of the window; empty if there is none
 */
public record PublishedRanking(
    long changedAtVersion, WindowKey window, Ranking ranking, long floor, OptionalLong total) {}
