/** TLS certificates and bearer tokens of a process. */
@NullMarked
package org.tallyring.transport.credential;

import org.jspecify.annotations.NullMarked;
