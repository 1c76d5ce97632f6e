/**
 * Ages a standalone server with events of the past, kills it, and compares its counts with those
 * sent.
 */
@NullMarked
package org.tallyring.benchmarks.aging;

import org.jspecify.annotations.NullMarked;
