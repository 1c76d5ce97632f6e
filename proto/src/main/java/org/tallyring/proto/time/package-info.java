/** Parses and formats timestamps and durations, and converts them to and from protobuf. */
@NullMarked
package org.tallyring.proto.time;

import org.jspecify.annotations.NullMarked;
