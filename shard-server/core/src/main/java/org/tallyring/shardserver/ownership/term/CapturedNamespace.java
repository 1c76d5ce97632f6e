package org.tallyring.shardserver.ownership.term;

import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.journal.Position;

/**
 * A namespace's state in one range at one journal position.
 *
 * @param upTo the last entry included
 * @param epoch the owner's epoch
 * @param revision the revision of the effective definition, or {@code EngineReads.UNDEFINED} if the
 *     range never counted the namespace
 * @param keys distinct keys
 * @param state null if the range has no data of the namespace
 */
public record CapturedNamespace(
    Position upTo, long epoch, long revision, long keys, @Nullable CapturedSnapshot state) {}
