package org.tallyring.cli.init;

import java.util.regex.Pattern;

/** Quotes the arguments of printed commands for a POSIX shell. */
final class ShellWords {

  private static final Pattern PLAIN = Pattern.compile("[\\w@%+=:,./-]+");

  private ShellWords() {}

  static String quote(Object argument) {
    String text = argument.toString();
    return PLAIN.matcher(text).matches() ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
