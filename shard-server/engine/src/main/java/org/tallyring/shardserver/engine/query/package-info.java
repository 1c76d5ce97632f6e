/**
 * Reads of one range: the published top K of open windows ({@link RankingPublisher}) and frozen
 * views for scans ({@link ScanReads}).
 */
@NullMarked
package org.tallyring.shardserver.engine.query;

import org.jspecify.annotations.NullMarked;
