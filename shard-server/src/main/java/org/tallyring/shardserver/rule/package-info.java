/**
 * Periodic checks of the threshold rules that no single increment decides: totals, drops and
 * recoveries. A check reads counts through scans, and journals its outcome in the range that holds
 * its incidents.
 */
@NullMarked
package org.tallyring.shardserver.rule;

import org.jspecify.annotations.NullMarked;
