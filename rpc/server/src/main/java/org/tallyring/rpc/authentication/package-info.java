/** Identifies callers by token, JWT or client certificate, and notices revocations. */
@NullMarked
package org.tallyring.rpc.authentication;

import org.jspecify.annotations.NullMarked;
