/** The elected controller, which assigns ranges to shards. */
@NullMarked
package org.tallyring.shardserver.controller;

import org.jspecify.annotations.NullMarked;
