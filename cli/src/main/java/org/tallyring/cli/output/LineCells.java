package org.tallyring.cli.output;

import com.google.common.base.Joiner;
import java.util.Map;

/** Formats the cells of output that is printed line by line, such as events and journal entries. */
public final class LineCells {

  private LineCells() {}

  public static String scope(String namespace, String metric) {
    return metric.isEmpty() ? namespace : namespace + "/" + metric;
  }

  public static String orDash(String text) {
    return text.isEmpty() ? "-" : text;
  }

  public static String details(Map<String, Object> details) {
    return Joiner.on(" ").withKeyValueSeparator("=").join(details);
  }
}
