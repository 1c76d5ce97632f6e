/** System tests that share one standalone cluster, each in its own namespaces. */
@NullMarked
package org.tallyring.systemtests.sharedcluster;

import org.jspecify.annotations.NullMarked;
