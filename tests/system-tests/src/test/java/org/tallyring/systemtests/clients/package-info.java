/** Runs one list of scenarios against each client library. */
@NullMarked
package org.tallyring.systemtests.clients;

import org.jspecify.annotations.NullMarked;
