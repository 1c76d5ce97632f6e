/**
 * The {@link org.tallyring.access.Gate} that every call passes, and what it enforces: tokens, JWTs
 * and client certificates, roles, the policy of each RPC, limits and the audit log.
 */
@NullMarked
package org.tallyring.access;

import org.jspecify.annotations.NullMarked;
