/** Builds and caches the sorted views that serve ranks and pages. */
@NullMarked
package org.tallyring.shardserver.ownership.view;

import org.jspecify.annotations.NullMarked;
