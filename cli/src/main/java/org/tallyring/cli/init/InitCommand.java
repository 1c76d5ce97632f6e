package org.tallyring.cli.init;

import org.tallyring.cli.output.Console;
import picocli.CommandLine;
import picocli.CommandLine.Command;

@Command(
    name = "init",
    description = "Generates the configuration and certificates of a cluster.",
    footer = {"", "Examples:", "  tally init cluster my-cluster"})
public final class InitCommand {

  private InitCommand() {}

  public static CommandLine commandLine(Console console) {
    return new CommandLine(new InitCommand())
        .addSubcommand(new InitClusterCommand(console))
        .addSubcommand(new InitNodeCommand(console))
        .addSubcommand(new InitSecurityCommand(console))
        .addSubcommand(new InitCertificateCommand(console));
  }
}
