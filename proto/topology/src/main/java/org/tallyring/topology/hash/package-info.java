/** The hash of a key. It is part of the storage format and never changes. */
@NullMarked
package org.tallyring.topology.hash;

import org.jspecify.annotations.NullMarked;
