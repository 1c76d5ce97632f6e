/**
 * Authentication and authorization: tokens, JWTs and client certificates, roles, the permission
 * that each RPC requires, concurrency limits and the audit log.
 */
@NullMarked
package org.tallyring.access;

import org.jspecify.annotations.NullMarked;
