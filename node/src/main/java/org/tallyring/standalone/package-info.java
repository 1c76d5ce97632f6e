/** A whole cluster in one JVM, and the embedded ZooKeeper server. */
@NullMarked
package org.tallyring.standalone;

import org.jspecify.annotations.NullMarked;
