package org.tallyring.files;

import java.nio.charset.StandardCharsets;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Keeps back the row with which spreadsheets end: it has the sum of all rows above it, and would
 * lead every ranking. Not thread-safe.
 */
final class TotalRow implements Predicate<Row> {

  private static final Pattern NAME =
      Pattern.compile("(?iu)(grand )?(total|totals|sum|summe|gesamt|somme|suma|totale|totaal)\\W*");

  private final Predicate<Row> consumer;
  private long rows;
  private long sum;
  private @Nullable Row held;

  /** Hands on to {@code consumer} what is no such row. */
  TotalRow(Predicate<Row> consumer) {
    this.consumer = consumer;
  }

  @Override
  public boolean test(Row row) {
    Row before = held;
    held = null;
    if (before != null && !consumer.test(before)) {
      return false;
    }
    // Of two rows the second may have the same number by chance.
    boolean total = rows > 1 && row.delta() == sum && NAME.matcher(text(row)).matches();
    rows++;
    sum += row.delta();
    if (total) {
      held = row;
      return true;
    }
    return consumer.test(row);
  }

  /** The last row if it was kept back; null if every row was handed on. */
  @Nullable Row held() {
    return held;
  }

  private static String text(Row row) {
    return new String(row.key(), StandardCharsets.UTF_8);
  }
}
