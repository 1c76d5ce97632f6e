/**
 * A blocking connection to a cluster, with timeouts, retries and error messages for the command
 * line.
 */
@NullMarked
package org.tallyring.console.connection;

import org.jspecify.annotations.NullMarked;
