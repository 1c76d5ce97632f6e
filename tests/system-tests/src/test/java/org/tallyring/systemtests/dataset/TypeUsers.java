package org.tallyring.systemtests.dataset;

/**
 * The number of distinct users with events of one type.
 *
 * @param type the type as the data file spells it
 * @param scope {@code all}, {@code day} or {@code hour}
 * @param at the day or hour, such as {@code 2012-07-04T07}; empty for all time
 */
public record TypeUsers(String type, String scope, String at, long users) {}
