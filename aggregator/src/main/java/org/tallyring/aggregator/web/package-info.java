/** The REST API, the web UI, and the metrics and health endpoints. */
@NullMarked
package org.tallyring.aggregator.web;

import org.jspecify.annotations.NullMarked;
