/** What clients and shards must compute alike about the rows of a source. */
@NullMarked
package org.tallyring.topology.source;

import org.jspecify.annotations.NullMarked;
