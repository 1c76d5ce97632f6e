package org.tallyring.client;

/**
 * The rank of a key among the keys that have a value of an attribute, or a path below that value.
 *
 * @param rank from 1; 0 if the key is not ranked
 * @param total the number of ranked keys
 */
public record Badge(String value, long rank, long total) {}
