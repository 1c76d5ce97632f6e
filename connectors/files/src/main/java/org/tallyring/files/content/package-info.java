/** Detects the compression and the character encoding of a file from its first bytes. */
@NullMarked
package org.tallyring.files.content;

import org.jspecify.annotations.NullMarked;
