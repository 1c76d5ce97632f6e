/** Writes local files durably. */
@NullMarked
package org.tallyring.proto.file;

import org.jspecify.annotations.NullMarked;
