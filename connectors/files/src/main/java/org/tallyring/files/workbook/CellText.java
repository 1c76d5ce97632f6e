package org.tallyring.files.workbook;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.dhatim.fastexcel.reader.Cell;
import org.dhatim.fastexcel.reader.CellType;
import org.jspecify.annotations.Nullable;

/**
 * Converts Excel cells to strings. Numbers lose their display format, and dates become ISO 8601.
 */
final class CellText {

  /**
   * The epoch of serial dates. Dates before March 1900 are off by one day, because Excel treats
   * 1900 as a leap year.
   */
  private static final LocalDate DAY_0 = LocalDate.of(1899, 12, 30);

  private static final LocalDate DAY_0_OF_1904 = LocalDate.of(1904, 1, 1);

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss", Locale.ROOT);

  private static final DateTimeFormatter CLOCK =
      DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT);

  private static final BigDecimal SECONDS_PER_DAY = BigDecimal.valueOf(86_400);

  private final LocalDate day0;

  /**
   * Creates a converter for one workbook.
   *
   * @param from1904 whether it uses the 1904 date system of old Mac versions
   */
  CellText(boolean from1904) {
    this.day0 = from1904 ? DAY_0_OF_1904 : DAY_0;
  }

  String of(Cell cell) {
    CellType type = cell.getType();
    String raw = cell.getRawValue();
    if (type == CellType.EMPTY || type == CellType.ERROR || raw == null) {
      return "";
    }
    if (type == CellType.STRING || type == CellType.BOOLEAN) {
      return cell.getText();
    }
    BigDecimal number = cell.getValue() instanceof String && raw.contains(".") ? null : number(raw);
    if (number == null) {
      // A formula with a string result.
      return raw;
    }
    if (isDate(cell)) {
      return date(number);
    }
    if (number.stripTrailingZeros().scale() > 0) {
      // The cell is a double: 19.99 is written as 19.989999999999998.
      number = BigDecimal.valueOf(number.doubleValue());
    }
    return number.signum() == 0 ? "0" : number.stripTrailingZeros().toPlainString();
  }

  private static @Nullable BigDecimal number(String raw) {
    try {
      // Excel keeps 15 digits, and writes 0.1 with 17.
      return raw.length() > 40 ? null : new BigDecimal(raw);
    } catch (NumberFormatException e) {
      return null;
    }
  }

  private String date(BigDecimal number) {
    BigDecimal day = number.setScale(0, RoundingMode.FLOOR);
    BigDecimal secondOfDay = number.subtract(day).multiply(SECONDS_PER_DAY);
    // Round, because a time of day is rarely a finite decimal fraction of a day.
    LocalDateTime time =
        day0.plusDays(day.longValue())
            .atStartOfDay()
            .plusSeconds(secondOfDay.setScale(0, RoundingMode.HALF_UP).longValue());
    return (day.signum() == 0 ? CLOCK : TIME).format(time);
  }

  /** Whether a cell's number format is a date or a time of day. */
  private static boolean isDate(Cell cell) {
    Integer id = cell.getDataFormatId();
    if (id != null
        && ((id >= 14 && id <= 22) || (id >= 27 && id <= 36) || (id >= 45 && id <= 58))) {
      return id != 48 && id != 49;
    }
    String format = cell.getDataFormatString();
    if (format == null) {
      return false;
    }
    // Strip bracketed colors and units, quoted literals and escaped characters.
    String letters =
        format.toLowerCase(Locale.ROOT).replaceAll("\\[[^\\]]*]|\"[^\"]*\"|\\\\.|general", "");
    return letters.matches(".*[ydhms].*") && !letters.contains("0.") && !letters.contains("#");
  }
}
