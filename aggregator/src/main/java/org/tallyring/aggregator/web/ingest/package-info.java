/**
 * The REST route for writes: converts events of any format to increments. Start at {@link
 * EventsResource}.
 */
@NullMarked
package org.tallyring.aggregator.web.ingest;

import org.jspecify.annotations.NullMarked;
