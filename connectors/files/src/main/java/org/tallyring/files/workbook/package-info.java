/** Reads Excel worksheets as rows of strings. */
@NullMarked
package org.tallyring.files.workbook;

import org.jspecify.annotations.NullMarked;
