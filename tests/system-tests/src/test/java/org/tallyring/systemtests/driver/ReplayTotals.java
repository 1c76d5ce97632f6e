package org.tallyring.systemtests.driver;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.tallyring.systemtests.driver.Tally.Outcome;

/**
 * The summary line of {@code tally replay}.
 *
 * @param recorded increments that were applied
 * @param duplicate increments that an earlier send had applied
 * @param rejected invalid events
 */
public record ReplayTotals(long recorded, long duplicate, long rejected) {

  private static final Pattern LINE =
      Pattern.compile("recorded (\\d+), duplicate (\\d+), rejected (\\d+)(, .*)?");

  public static ReplayTotals of(Outcome replay) {
    Matcher line = LINE.matcher(replay.lastLine());
    if (!line.matches()) {
      throw new AssertionError(
          "last line: " + replay.lastLine() + " (expected: recorded N, duplicate D, rejected R)");
    }
    return new ReplayTotals(
        Long.parseLong(line.group(1)),
        Long.parseLong(line.group(2)),
        Long.parseLong(line.group(3)));
  }
}
