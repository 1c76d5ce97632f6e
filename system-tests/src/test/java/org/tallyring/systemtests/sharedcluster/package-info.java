/**
 * System tests that share one standalone cluster per test JVM. Failsafe runs classes in
 * alphabetical order, so the classes of this package run consecutively and reuse the cluster.
 */
@NullMarked
package org.tallyring.systemtests.sharedcluster;

import org.jspecify.annotations.NullMarked;
