/**
 * Composes the servers into processes: a {@link Node} of a cluster, or a {@link StandaloneCluster}.
 */
@NullMarked
package org.tallyring.node;

import org.jspecify.annotations.NullMarked;
