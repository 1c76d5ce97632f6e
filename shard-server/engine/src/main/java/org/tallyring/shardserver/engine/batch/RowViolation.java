package org.tallyring.shardserver.engine.batch;

import org.tallyring.proto.v1.ErrorReason;

/**
 * The reason for rejecting one row of a batch.
 *
 * @param row the row's index
 * @param field the invalid field, such as {@code rows[17].delta}
 * @param message {@code name: value (expected: rule)}
 */
public record RowViolation(int row, ErrorReason reason, String field, String message) {}
