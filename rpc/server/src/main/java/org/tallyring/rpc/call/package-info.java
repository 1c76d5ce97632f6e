/**
 * The {@link org.tallyring.rpc.call.Gate} that every call passes, the method table with the policy
 * of each RPC, and the audit log.
 */
@NullMarked
package org.tallyring.rpc.call;

import org.jspecify.annotations.NullMarked;
