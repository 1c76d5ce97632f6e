/** Writes local files durably. */
@NullMarked
package org.tallyring.transport.file;

import org.jspecify.annotations.NullMarked;
