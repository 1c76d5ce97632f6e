package org.tallyring.cli.output;

import com.google.common.base.Joiner;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Map;
import org.tallyring.cli.console.TaskProgress;
import org.tallyring.cli.console.TerminalText;

/**
 * The standard streams of the process. Text is UTF-8 in every locale, because keys are.
 *
 * @param out for results
 * @param err for all other messages
 * @param terminal which of the streams are terminals
 */
public record Console(InputStream in, PrintWriter out, PrintWriter err, Terminal terminal) {

  public static Console ofProcess() {
    return new Console(
        System.in, writer(System.out, false), writer(System.err, true), Terminal.detect());
  }

  private static PrintWriter writer(PrintStream stream, boolean autoFlush) {
    return new PrintWriter(stream, autoFlush, StandardCharsets.UTF_8);
  }

  /** Prints a line of the result to standard output, and flushes it. */
  public void println(String line) {
    out.println(line);
    out.flush();
  }

  /**
   * Prints a result of one line, and flushes it.
   *
   * @param sentence the result in the table format
   */
  public void print(
      OutputFormat format, String sentence, Collection<?> cells, Map<String, ?> document) {
    switch (format) {
      case TABLE -> println(sentence);
      case TSV -> println(Joiner.on('\t').join(cells));
      case JSON -> JsonLine.print(out, document);
    }
  }

  /** Starts a progress bar, which is visible only on a terminal. See {@link TaskProgress#of}. */
  public TaskProgress progress(String task, String unit) {
    return TaskProgress.of(task, unit, terminal.err(), System.err);
  }

  /** Prints a message that is not part of the result to standard error. */
  public void note(String message) {
    err.println("tally: " + message);
    err.flush();
  }

  /**
   * Prints a line that quotes untrusted input to standard error, with control characters escaped.
   */
  public void printEscaped(String line) {
    err.println(TerminalText.of(line));
    err.flush();
  }
}
