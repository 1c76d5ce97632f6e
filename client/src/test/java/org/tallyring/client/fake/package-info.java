/** An in-memory cluster with the guarantees of a real one, and with fault injection. */
@NullMarked
package org.tallyring.client.fake;

import org.jspecify.annotations.NullMarked;
