/** Generated and public data sets, with their expected results. */
@NullMarked
package org.tallyring.systemtests.dataset;

import org.jspecify.annotations.NullMarked;
