package org.tallyring.cli.option;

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
}
