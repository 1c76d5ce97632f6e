/** Generates 16-byte keys with a Zipf distribution. */
@NullMarked
package org.tallyring.load.keys;

import org.jspecify.annotations.NullMarked;
