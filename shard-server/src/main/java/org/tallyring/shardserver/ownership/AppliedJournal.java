package org.tallyring.shardserver.ownership;

import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.StoredJournal;

/**
 * A range's journal up to the last entry that its owner has applied.
 *
 * @param stored the journal; the reader must close it
 * @param upTo the last applied entry
 */
public record AppliedJournal(StoredJournal stored, Position upTo) {}
