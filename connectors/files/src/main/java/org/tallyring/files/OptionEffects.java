package org.tallyring.files;

import java.time.DateTimeException;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.InputRow;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.RowTimes;
import org.tallyring.mapping.time.TimeFormat;

/**
 * Reports what the options of an import did: how many rows each filter skipped, and which options
 * had no effect. It fails where a default would change the result. Not thread-safe.
 */
final class OptionEffects {

  /** No file uses this offset, so a time that changes with it has no offset of its own. */
  private static final ZoneOffset PROBE = ZoneOffset.ofTotalSeconds(1);

  private final ReplayPlan plan;
  private final @Nullable String namespaceZone;
  private final Consumer<String> notes;
  private final Map<String, Long> skipped = new LinkedHashMap<>();
  private final Map<ColumnRef, Long> unfilled = new LinkedHashMap<>();
  private boolean anyRow;
  private boolean droppedQuery;
  private boolean usedZone;
  private long untimed;

  /**
   * Creates the tracker for one import.
   *
   * @param namespaceZone the time zone of the namespace; null if it is UTC or unknown
   * @throws ConnectorException if the zone of a time in the options is in doubt
   */
  OptionEffects(ReplayPlan plan, @Nullable String namespaceZone, Consumer<String> notes) {
    this.plan = plan;
    this.namespaceZone = namespaceZone;
    this.notes = notes;
    plan.columns().rows().filters().forEach(option -> skipped.put(option, 0L));
    if (plan.columns().rows().times().hasLocal()
        && plan.timeZone() == null
        && namespaceZone != null) {
      throw ConnectorException.invalid(
          TimeFormat.missingOffset("--at, --start or --end", namespaceZone));
    }
  }

  /** Reports the given options that the format of a file does not use. */
  static void noteIgnored(ReplayPlan plan, ReplayFormat format, Consumer<String> notes) {
    Map<String, Boolean> ignored = new LinkedHashMap<>();
    ignored.put("--encoding", plan.charset() != null && format.hasTypedCells());
    ignored.put("--delimiter", plan.delimiter() != null && !format.isDelimited());
    ignored.put(
        "--no-header", !plan.header() && !format.isDelimited() && format != ReplayFormat.XLSX);
    ignored.put("--quote", plan.quoting() != null && !format.isDelimited());
    ignored.put("--total-rows", plan.totalRows() != null && !format.isTable());
    ignored.put("--log-format", plan.logFormat() != null && !format.isLog());
    ignored.put(
        "--format", plan.format() != null && plan.format() != format && format.hasTypedCells());
    ignored.put(
        "--time", plan.columns().time() != null && plan.timeFormat() == null && format.isLog());
    ignored.forEach((option, isIgnored) -> {
      if (isIgnored) {
        notes.accept(option + " has no effect on a file of format " + format.optionText());
      }
    });
  }

  /** Returns the observer of the times in one file. */
  Consumer<String> timesOf(String file, FileForm form) {
    // The W3C format has no offsets, but prescribes UTC.
    boolean assumed = plan.timeZone() == null && namespaceZone != null && !form.format().isLog();
    if (plan.timeZone() == null && !assumed) {
      return time -> {};
    }
    TimeFormat actual = plan.newTimeFormat(form);
    TimeFormat probe = plan.newTimeFormat(form, PROBE);
    return time -> {
      if (!usedZone && dependsOnZone(time, actual, probe)) {
        usedZone = true;
        if (assumed) {
          throw ConnectorException.invalid(
              TimeFormat.missingOffset(
                  file + ": the time " + time.strip(), Objects.requireNonNull(namespaceZone)));
        }
      }
    };
  }

  private static boolean dependsOnZone(String time, TimeFormat actual, TimeFormat probe) {
    boolean valid = false;
    try {
      long millis = actual.millis(time);
      valid = true;
      return millis != probe.millis(time);
    } catch (DateTimeException e) {
      // A name such as CET is valid only in its region.
      return valid;
    }
  }

  /** Records that a row passed all filters. */
  void passed() {
    anyRow = true;
  }

  /**
   * Records that a row has no time of its own.
   *
   * @throws ConnectorException if an option selects by time
   */
  void untimed(InputRow row) {
    RowTimes times = plan.columns().rows().times();
    if (times.at() == null && times.selects()) {
      throw ConnectorException.invalid(
          "--start and --end select by event time, and "
              + row.where()
              + " has none; name its column with --time");
    }
    if (times.at() == null && untimed == 0) {
      notes.accept(
          "rows without a time count now, also in today's rankings and quotas; to date them, use --time or --at");
    }
    untimed++;
  }

  /** Records that a query string was removed from a key. */
  void droppedQuery() {
    droppedQuery = true;
  }

  /** See {@link RowHandler#skipped}. */
  void skipped(String option) {
    skipped.merge(option, 1L, Long::sum);
  }

  /** See {@link RowHandler#unfilled}. */
  void unfilled(ColumnRef column) {
    // In a catalog, an empty cell means that the key has no value.
    if (!plan.columns().isCatalog()) {
      unfilled.merge(column, 1L, Long::sum);
    }
  }

  /** Reports the effects after the last file. */
  void report() {
    skipped.forEach((option, count) -> {
      if (count > 0) {
        notes.accept(option + " skipped " + rows(count));
      } else if (anyRow) {
        notes.accept(option + " has no effect: it skipped no row");
      }
    });
    unfilled.forEach((column, count) ->
        notes.accept(
            column.option()
                + ": column "
                + column.text()
                + " is empty in "
                + rows(count)
                + "; if the value above applies, add --fill-down '"
                + column.text()
                + "'"));
    if (anyRow && plan.columns().rows().dropQuery() && !droppedQuery) {
      notes.accept("--drop-query has no effect: no key has a query string");
    }
    RowTimes times = plan.columns().rows().times();
    if (anyRow && times.at() != null && (untimed == 0 || plan.columns().time() != null)) {
      notes.accept(
          untimed == 0
              ? "--at has no effect: no valid row lacks a time"
              : "--at dated " + rows(untimed));
    }
    if (anyRow && plan.timeZone() != null && !usedZone && !times.hasLocal()) {
      notes.accept("--time-zone has no effect: no row has a time without an offset");
    }
  }

  private static String rows(long count) {
    return count + (count == 1 ? " row" : " rows");
  }
}
