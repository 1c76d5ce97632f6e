package org.tallyring.shardserver.ownership;

import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.snapshot.SnapshotCut;
import org.tallyring.shardserver.journal.Position;

/**
 * A namespace in one range, at one place of its journal.
 *
 * @param upTo the last entry whose effect is in it
 * @param epoch the owner's
 * @param revision that of the definition in effect, or {@code RangeEngine.UNDEFINED} where the
 *     namespace was never counted
 * @param keys distinct keys
 * @param state null if the range holds nothing of the namespace
 */
public record NamespaceCut(
    Position upTo, long epoch, long revision, long keys, @Nullable SnapshotCut state) {}
