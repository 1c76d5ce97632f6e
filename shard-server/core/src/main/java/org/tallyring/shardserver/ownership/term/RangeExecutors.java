package org.tallyring.shardserver.ownership.term;

import java.util.concurrent.Executor;

/**
 * The executors of one range; see {@code RangeLoops}.
 *
 * @param loop the single writer of its state
 * @param replayer restores its snapshot and replays its journal
 * @param snapshots throttles and runs the serialization of its snapshots
 */
public record RangeExecutors(Executor loop, Executor replayer, SnapshotThrottle snapshots) {}
