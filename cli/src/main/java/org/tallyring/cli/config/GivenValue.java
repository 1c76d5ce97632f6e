package org.tallyring.cli.config;

/**
 * What somebody said that a setting is.
 *
 * @param text the value, without space around it
 * @param origin where it was said, for messages: {@code in shard-1.conf}
 */
record GivenValue(String text, String origin) {}
