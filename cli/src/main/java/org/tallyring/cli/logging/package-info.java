/** Logback filters and converters that keep the logs of embedded libraries short. */
@NullMarked
package org.tallyring.cli.logging;

import org.jspecify.annotations.NullMarked;
