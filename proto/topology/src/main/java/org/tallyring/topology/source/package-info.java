/** Source row fingerprints, which clients and shards must compute identically. */
@NullMarked
package org.tallyring.topology.source;

import org.jspecify.annotations.NullMarked;
