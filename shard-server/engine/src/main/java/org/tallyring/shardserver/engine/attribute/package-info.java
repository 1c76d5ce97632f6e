/**
 * The attributes of keys: a dictionary of values and a column of ids for each, in copy-on-write
 * pages. A query indexes a frozen page when it first searches it.
 */
@NullMarked
package org.tallyring.shardserver.engine.attribute;

import org.jspecify.annotations.NullMarked;
