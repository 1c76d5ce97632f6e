/** Detects and parses timestamp formats. */
@NullMarked
package org.tallyring.files.time;

import org.jspecify.annotations.NullMarked;
