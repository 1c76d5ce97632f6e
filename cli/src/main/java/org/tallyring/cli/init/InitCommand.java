package org.tallyring.cli.init;

import picocli.CommandLine.Command;

@Command(
    name = "init",
    description = "Generates the configuration and certificates of a cluster.",
    subcommands = {
      InitClusterCommand.class,
      InitNodeCommand.class,
      InitSecurityCommand.class,
      InitCertificateCommand.class
    },
    footer = {"", "Examples:", "  tally init cluster my-cluster"})
public final class InitCommand {}
