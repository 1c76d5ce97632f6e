/**
 * Imports files: detects the format, parses rows and records them as increments. Start at {@link
 * Replay}.
 */
@NullMarked
package org.tallyring.files;

import org.jspecify.annotations.NullMarked;
