/** Checks the documentation against the product. */
@NullMarked
package org.tallyring.systemtests.docs;

import org.jspecify.annotations.NullMarked;
