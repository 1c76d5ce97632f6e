/** Runs all servers of one machine of a cluster in one JVM. */
@NullMarked
package org.tallyring.node;

import org.jspecify.annotations.NullMarked;
