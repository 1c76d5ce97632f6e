package org.tallyring.mapping;

import java.util.Locale;

/** The character before the decimals of a number. The other one groups digits. */
public enum DecimalMark {
  POINT,
  COMMA;

  DecimalMark other() {
    return this == POINT ? COMMA : POINT;
  }

  /** The value of {@code --decimal-mark}. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
