/** Formats events as strings and numbers. */
@NullMarked
package org.tallyring.proto.event;

import org.jspecify.annotations.NullMarked;
