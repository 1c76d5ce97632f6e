package org.tallyring.cli.ingest;

import com.google.common.base.Joiner;
import com.google.common.primitives.Booleans;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.Amounts;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.recording.QuotaText;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.LimitedDelta;
import picocli.CommandLine.Option;

/** The options of {@code tally record} that give its numbers. */
final class RecordAmounts {

  @Option(
      names = "--delta",
      paramLabel = "N",
      description =
          "The amount to add, such as 3, or 19.99 for a metric with a scale; negative to subtract. With a quota, 0 only reads it. Default: 1.")
  private @Nullable String delta;

  @Option(
      names = "--value",
      paramLabel = "N",
      description = "The value, for a max, min or last metric.")
  private @Nullable String value;

  @Option(
      names = "--amount",
      paramLabel = "METRIC=N",
      description =
          "The delta or value of a metric, instead of --metric. Repeatable; all amounts count atomically.")
  private Map<String, String> amounts = new LinkedHashMap<>();

  @Option(
      names = "--maximum",
      paramLabel = "N",
      description =
          "Count the increment only if the key's count stays at or below N. Needs --per, --last, or --start and --end.")
  private @Nullable String maximum;

  @Option(
      names = "--per",
      paramLabel = "WINDOW",
      description = "The window of --maximum: " + QuotaText.WINDOW_RULE + ".")
  private @Nullable String per;

  @Option(
      names = "--last",
      paramLabel = "SPAN",
      description = "The sliding span of --maximum, such as 60s; at most 24h.")
  private @Nullable String last;

  @Option(
      names = "--start",
      paramLabel = "DATE",
      description = "The first day of the period of --maximum, such as 2026-12-17.")
  private @Nullable String start;

  @Option(
      names = "--end",
      paramLabel = "DATE",
      description = "The day after that period, on which the quota resets.")
  private @Nullable String end;

  @Option(
      names = "--limit",
      paramLabel = "N/PERIOD",
      description =
          "A maximum for a period, such as 10/1s, 10000/month or 100/2026-12-17..2027-01-17. Repeatable; the increment counts only if it passes all.")
  private List<String> limits = new ArrayList<>();

  @Option(
      names = "--sample-weight",
      paramLabel = "W",
      description =
          "The number of events that this one stands for, such as 100 in a 1%% sample. Needs a sampled metric. Default: 1.")
  private @Nullable Double sampleWeight;

  /** Sets the numbers of an increment, for a request with {@code major_units}. */
  void addTo(Increment.Builder increment) {
    if (sampleWeight != null) {
      increment.setSampleWeight(sampleWeight);
    }
    boolean single = maximum != null || per != null || last != null || start != null || end != null;
    if (single && !limits.isEmpty()) {
      throw CliException.usage("--limit cannot be used with --maximum or its period");
    }
    boolean limited = single || !limits.isEmpty();
    if (Booleans.countTrue(delta != null || limited, value != null, !amounts.isEmpty()) > 1) {
      throw CliException.usage(
          "--value and --amount cannot be used with each other, --delta, --limit or --maximum");
    }
    if (value != null) {
      increment.setDelta(0).setValue(Decimals.amount(Amounts.number("--value", value)));
    } else if (!amounts.isEmpty()) {
      amounts.forEach((metric, amount) ->
          increment
              .setDelta(0)
              .putAmounts(
                  NameArguments.checked("--amount", metric),
                  Decimals.amount(Amounts.number("--amount", amount))));
    } else if (limited) {
      try {
        LimitedDelta.Builder quota =
            single
                ? QuotaText.parse(maximum, per, last, start, end).toBuilder()
                : LimitedDelta.newBuilder();
        limits.forEach(limit -> quota.addLimits(limit(limit)));
        increment.setDelta(0).setLimited(quota.setDelta(Decimals.amount(delta())));
      } catch (IllegalArgumentException invalid) {
        throw CliException.usage("--" + invalid.getMessage());
      }
    } else if (delta().signum() == 0) {
      throw CliException.usage("--delta", String.valueOf(delta), "a number other than 0");
    } else {
      Decimals.setDelta(increment, delta());
    }
  }

  private static LimitedDelta limit(String text) {
    int slash = text.indexOf('/');
    String period = text.substring(slash + 1);
    String maximum = text.substring(0, Math.max(0, slash));
    int dots = period.indexOf("..");
    boolean isSpan = period.matches("\\d.*");
    try {
      return dots >= 0
          ? QuotaText.parse(
              maximum, null, null, period.substring(0, dots), period.substring(dots + 2))
          : QuotaText.parse(maximum, isSpan ? null : period, isSpan ? period : null, null, null);
    } catch (IllegalArgumentException invalid) {
      throw CliException.usage(
          "--limit",
          text,
          "N/SPAN such as 10/1s, N/START..END with two dates, or N/" + QuotaText.WINDOW_RULE);
    }
  }

  private BigDecimal delta() {
    return delta == null ? BigDecimal.ONE : Amounts.number("--delta", delta);
  }

  boolean onlyReadsQuota() {
    return delta().signum() == 0;
  }

  /** For example {@code +3}, {@code = 58.4} or {@code input=320, output=80}. */
  @Override
  public String toString() {
    if (value != null) {
      return "= " + value;
    }
    return amounts.isEmpty()
        ? (delta().signum() < 0 ? "" : "+") + delta().toPlainString()
        : Joiner.on(", ").withKeyValueSeparator("=").join(amounts);
  }
}
