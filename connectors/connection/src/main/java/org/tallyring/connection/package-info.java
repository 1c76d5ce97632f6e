/**
 * A blocking connection to a cluster, with timeouts and retries, and the error of all connectors.
 */
@NullMarked
package org.tallyring.connection;

import org.jspecify.annotations.NullMarked;
