/** Converts windows, spans and intervals between protobuf messages and the topology module. */
@NullMarked
package org.tallyring.proto.window;

import org.jspecify.annotations.NullMarked;
