/**
 * Caches blocks of history files on the local disk. The cache holds nothing that the bookies do
 * not, so losing it costs only time.
 */
@NullMarked
package org.tallyring.shardserver.journal.cache;

import org.jspecify.annotations.NullMarked;
