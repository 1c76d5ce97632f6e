/** Writes local files durably. */
@NullMarked
package org.tallyring.filesystem;

import org.jspecify.annotations.NullMarked;
