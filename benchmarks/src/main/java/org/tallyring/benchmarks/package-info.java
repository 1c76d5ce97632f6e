/** JMH benchmarks of the engine. */
@NullMarked
package org.tallyring.benchmarks;

import org.jspecify.annotations.NullMarked;
