package org.tallyring.cli.output;

/**
 * Which output streams are terminals. Java can only tell whether standard input and output both
 * are, so the launcher tests each stream and sets two system properties.
 *
 * @param out whether standard output is a terminal
 * @param err whether standard error is a terminal
 */
public record Terminal(boolean out, boolean err) {

  /** No terminal at all, as in a pipe. */
  public static final Terminal NONE = new Terminal(false, false);

  /** Reads the launcher's properties, or falls back to {@link System#console}. */
  public static Terminal detect() {
    boolean hasConsole = System.console() != null;
    return new Terminal(
        property("tally.terminal.out", hasConsole), property("tally.terminal.err", hasConsole));
  }

  private static boolean property(String name, boolean fallback) {
    String value = System.getProperty(name);
    return value == null ? fallback : Boolean.parseBoolean(value);
  }
}
