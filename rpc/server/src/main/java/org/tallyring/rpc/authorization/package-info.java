/** The roles of a caller, and the requests and parts of responses that they permit. */
@NullMarked
package org.tallyring.rpc.authorization;

import org.jspecify.annotations.NullMarked;
