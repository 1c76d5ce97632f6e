/** Drives a cluster as users do: CLI commands, API calls, imports and steady writes. */
@NullMarked
package org.tallyring.systemtests.driver;

import org.jspecify.annotations.NullMarked;
