/** Starts the test cluster. These classes run in the cluster's own class loader. */
@NullMarked
package org.tallyring.test.cluster;

import org.jspecify.annotations.NullMarked;
