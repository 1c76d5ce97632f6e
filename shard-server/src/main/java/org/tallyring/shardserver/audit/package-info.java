/**
 * Reads journals for users: streams their entries, lists what they counted, and verifies counts
 * against a replay.
 */
@NullMarked
package org.tallyring.shardserver.audit;

import org.jspecify.annotations.NullMarked;
