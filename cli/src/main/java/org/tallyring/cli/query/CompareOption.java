package org.tallyring.cli.query;

import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.v1.CompareWith;
import picocli.CommandLine.Option;

/** Which earlier time stands beside a count. */
final class CompareOption {

  @Option(
      names = "--compare",
      paramLabel = "WITH",
      description = {
        "week: show how it was in the same hours of the same weekday, a week before.",
        "period: in the time right before. year: a year before, on the same weekday.",
        "Of a time that is under way only the part that has passed is compared."
      })
  private @Nullable String with;

  /**
   * The time that is compared with.
   *
   * @throws CliException if it is none that there is
   */
  CompareWith time() {
    return with == null ? CompareWith.COMPARE_WITH_UNSPECIFIED : time(with);
  }

  /** The time that a text names. */
  static CompareWith time(String with) {
    return switch (with) {
      case "week" -> CompareWith.COMPARE_WITH_WEEK;
      case "period" -> CompareWith.COMPARE_WITH_PERIOD;
      case "year" -> CompareWith.COMPARE_WITH_YEAR;
      default -> throw CliException.usage("--compare", with, "week, period or year");
    };
  }
}
