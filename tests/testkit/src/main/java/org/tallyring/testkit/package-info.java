/** The tiers, seed, waits and virtual time of this project's own tests; see CONTRIBUTING.md. */
@NullMarked
package org.tallyring.testkit;

import org.jspecify.annotations.NullMarked;
