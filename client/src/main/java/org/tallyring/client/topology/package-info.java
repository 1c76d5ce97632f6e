/** Tracks the owner of each range from a stream of topology snapshots. */
@NullMarked
package org.tallyring.client.topology;

import org.jspecify.annotations.NullMarked;
