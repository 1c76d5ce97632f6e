package org.tallyring.shardserver.journal;

/** A journal entry and its position. Entry 0 of a segment is its header. */
public record StoredEntry(Position position, byte[] bytes) {}
