/** The fields, defaults, limits and derived values of namespace and metric definitions. */
@NullMarked
package org.tallyring.proto.namespace;

import org.jspecify.annotations.NullMarked;
