/** Measures the Java client as a service sees it. */
@NullMarked
package org.tallyring.benchmarks.client;

import org.jspecify.annotations.NullMarked;
