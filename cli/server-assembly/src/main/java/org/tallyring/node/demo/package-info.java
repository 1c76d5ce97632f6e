/** Generates the shop traffic of the demo. */
@NullMarked
package org.tallyring.node.demo;

import org.jspecify.annotations.NullMarked;
