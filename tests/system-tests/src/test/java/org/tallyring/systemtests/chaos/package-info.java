/** Load generation, fault injection, and the oracle that checks the resulting counts. */
@NullMarked
package org.tallyring.systemtests.chaos;

import org.jspecify.annotations.NullMarked;
