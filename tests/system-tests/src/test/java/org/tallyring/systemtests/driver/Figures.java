package org.tallyring.systemtests.driver;

import java.util.Locale;

/** Prints measurements with a {@code figure:} prefix, so that they can be found in the log. */
public final class Figures {

  private Figures() {}

  public static void print(String format, Object... arguments) {
    System.out.println("figure: " + String.format(Locale.ROOT, format, arguments));
  }
}
