/** Assembles, starts and stops an aggregator. */
@NullMarked
package org.tallyring.aggregator.server;

import org.jspecify.annotations.NullMarked;
