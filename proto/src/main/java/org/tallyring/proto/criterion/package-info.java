/** Parses and formats ranking conditions and scores. */
@NullMarked
package org.tallyring.proto.criterion;

import org.jspecify.annotations.NullMarked;
