package org.tallyring.cli.option;

import org.tallyring.cli.output.Listing;
import picocli.CommandLine.Mixin;

/** An admin command whose result has several output formats. */
public abstract class ReportCommand extends AdminCommand {

  @Mixin public OutputOption output = new OutputOption();

  public final void print(Listing listing) {
    listing.print(output.format(), console.out());
  }
}
