package org.tallyring.mapping;

import com.google.common.base.Splitter;
import java.util.List;

/**
 * Holds a list of JSON or Parquet in one cell, as the value of an attribute. Each element follows a
 * control character, which no valid value contains.
 */
public final class ListCell {
  private static final String SEPARATOR = "\0";

  private ListCell() {}

  /** The cell of a list. That of an empty list is empty. */
  public static String of(List<String> elements) {
    return elements.isEmpty() ? "" : SEPARATOR + String.join(SEPARATOR, elements);
  }

  static boolean isList(String cell) {
    return cell.startsWith(SEPARATOR);
  }

  /** The elements of a list, or else the cell itself. */
  static List<String> elements(String cell) {
    return isList(cell) ? Splitter.on(SEPARATOR).splitToList(cell.substring(1)) : List.of(cell);
  }
}
