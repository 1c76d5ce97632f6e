/** Follows log files as they grow and rotate. */
@NullMarked
package org.tallyring.files.follow;

import org.jspecify.annotations.NullMarked;
