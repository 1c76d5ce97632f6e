package org.tallyring.cli;

import org.tallyring.cli.option.ConsoleCommand;
import picocli.CommandLine.Command;

/** Offers {@code --version} as a command. */
@Command(name = "version", description = "Shows the version.")
final class VersionCommand extends ConsoleCommand {

  @Override
  public void run() {
    spec.parent().commandLine().printVersionHelp(console.out());
  }
}
