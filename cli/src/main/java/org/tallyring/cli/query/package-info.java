/**
 * Commands that read counts: {@code top}, {@code count}, {@code total}, {@code rank}, {@code
 * series} and {@code trending}.
 */
@NullMarked
package org.tallyring.cli.query;

import org.jspecify.annotations.NullMarked;
