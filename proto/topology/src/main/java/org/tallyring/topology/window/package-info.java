/**
 * Windows and spans in event time. Only this package computes bucket boundaries and selects the
 * buckets of a query.
 */
@NullMarked
package org.tallyring.topology.window;

import org.jspecify.annotations.NullMarked;
