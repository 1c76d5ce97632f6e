/** Defaults, limits and derived values of namespace definitions. */
@NullMarked
package org.tallyring.proto.namespace;

import org.jspecify.annotations.NullMarked;
