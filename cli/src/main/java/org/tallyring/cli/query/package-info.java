/**
 * Commands that run queries. Each is an adapter: {@code QueryForm} parses its options, and {@code
 * ResultPrinter} prints the result.
 */
@NullMarked
package org.tallyring.cli.query;

import org.jspecify.annotations.NullMarked;
