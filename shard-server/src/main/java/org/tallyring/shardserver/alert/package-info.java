/** Delivers threshold events to webhooks. The owner of a range delivers that range's events. */
@NullMarked
package org.tallyring.shardserver.alert;

import org.jspecify.annotations.NullMarked;
