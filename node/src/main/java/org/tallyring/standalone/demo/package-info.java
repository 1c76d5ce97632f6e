/** Generates the shop traffic of the demo. */
@NullMarked
package org.tallyring.standalone.demo;

import org.jspecify.annotations.NullMarked;
