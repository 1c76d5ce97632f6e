/** Validation rules for keys, event ids, labels and names. */
@NullMarked
package org.tallyring.topology.name;

import org.jspecify.annotations.NullMarked;
