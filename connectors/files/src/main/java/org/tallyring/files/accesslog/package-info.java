/** Parses web server access logs and maps their fields to common names. */
@NullMarked
package org.tallyring.files.accesslog;

import org.jspecify.annotations.NullMarked;
