/** Reads, validates and changes the definitions of namespaces, metrics, rules and webhooks. */
@NullMarked
package org.tallyring.shardserver.namespace;

import org.jspecify.annotations.NullMarked;
