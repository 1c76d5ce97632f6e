/**
 * The REST routes for queries and administration, the web UI, and the metrics and health endpoints.
 * Start at {@link RestServices}.
 */
@NullMarked
package org.tallyring.aggregator.web;

import org.jspecify.annotations.NullMarked;
