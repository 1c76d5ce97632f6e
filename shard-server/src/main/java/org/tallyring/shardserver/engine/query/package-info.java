/**
 * Rankings of one range: the published top K of open windows, sorted views for paging, and scans by
 * score, condition or growth. Start at {@link RankingReads}.
 */
@NullMarked
package org.tallyring.shardserver.engine.query;

import org.jspecify.annotations.NullMarked;
