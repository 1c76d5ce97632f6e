/** Starts single-process and multi-process clusters for tests. */
@NullMarked
package org.tallyring.systemtests.cluster;

import org.jspecify.annotations.NullMarked;
