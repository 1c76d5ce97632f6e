package org.tallyring.cli.option;

import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.output.OutputFormat;
import picocli.CommandLine.Option;

/** The {@code --output} option. */
public final class OutputOption {

  @Option(
      names = "--output",
      paramLabel = "FORMAT",
      defaultValue = "table",
      description = "The output format: table, tsv (no header) or json. Default: ${DEFAULT-VALUE}.")
  private OutputFormat format = OutputFormat.TABLE;

  public OutputFormat format() {
    return format;
  }

  /** Prints a result of one row, which the table format states as a sentence. */
  public void print(Console console, String sentence, Listing row) {
    if (format == OutputFormat.TABLE) {
      console.println(sentence);
    } else {
      row.print(format, console.out());
    }
  }
}
