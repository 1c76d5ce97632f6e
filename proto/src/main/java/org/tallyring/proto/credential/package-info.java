/** TLS certificates and bearer tokens of a process. */
@NullMarked
package org.tallyring.proto.credential;

import org.jspecify.annotations.NullMarked;
