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

/** What a cell says. Numbers lose the form they are shown in, and dates get that of ISO 8601. */
final class CellText {

  /** Day 0, where dates matter: those before March 1900 are a day off, as Excel has them. */
  private static final LocalDate DAY_0 = LocalDate.of(1899, 12, 30);

  private static final LocalDate DAY_0_OF_1904 = LocalDate.of(1904, 1, 1);

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss", Locale.ROOT);

  private static final DateTimeFormatter CLOCK =
      DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT);

  private static final BigDecimal SECONDS_A_DAY = BigDecimal.valueOf(86_400);

  private final LocalDate day0;

  /**
   * Reads the cells of a workbook.
   *
   * @param from1904 whether its days are counted from 1904, as old versions for the Mac did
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
    BigDecimal number = number(raw);
    if (number == null) {
      // A formula that gives a text.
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
    BigDecimal ofDay = number.subtract(day).multiply(SECONDS_A_DAY);
    // A time of day is no finite fraction of a day, so it may be a little off.
    LocalDateTime time =
        day0.plusDays(day.longValue())
            .atStartOfDay()
            .plusSeconds(ofDay.setScale(0, RoundingMode.HALF_UP).longValue());
    return (day.signum() == 0 ? CLOCK : TIME).format(time);
  }

  /** Whether the number of a cell is shown as a date or a time of day. */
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
    // Without colours and units in brackets, texts in quotes and single characters.
    String letters =
        format.toLowerCase(Locale.ROOT).replaceAll("\\[[^\\]]*]|\"[^\"]*\"|\\\\.|general", "");
    return letters.matches(".*[ydhms].*") && !letters.contains("0.") && !letters.contains("#");
  }
}
