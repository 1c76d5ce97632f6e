package org.tallyring.cli.config;

/**
 * The unparsed value of a setting.
 *
 * @param text the value, without surrounding whitespace
 * @param origin where it was set, for error messages: {@code in shard-1.conf}
 */
record RawValue(String text, String origin) {}
