/** The rankings of the local ranges, as aggregators collect them. */
@NullMarked
package org.tallyring.shardserver.ranking;

import org.jspecify.annotations.NullMarked;
