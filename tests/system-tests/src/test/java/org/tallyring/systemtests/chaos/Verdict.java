package org.tallyring.systemtests.chaos;

import java.util.List;

/**
 * The result of an {@link Oracle} comparison.
 *
 * @param increments the number of increments sent
 * @param inDoubt the number that may or may not count
 * @param rejected the number that must not count
 * @param lost a lower bound on the missing sum, at the worst window level
 * @param doubled a lower bound on the excess sum, at the worst window level
 * @param differences descriptions of the errors found
 */
public record Verdict(
    long increments,
    long inDoubt,
    long rejected,
    long lost,
    long doubled,
    List<String> differences) {}
