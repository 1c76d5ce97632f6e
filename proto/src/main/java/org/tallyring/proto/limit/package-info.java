/** Request size limits, shared by all code that enforces them. */
@NullMarked
package org.tallyring.proto.limit;

import org.jspecify.annotations.NullMarked;
