package org.tallyring.cli.option;

import picocli.CommandLine.Option;

/** Which namespace is meant. */
public final class NamespaceOption {

  @Option(
      names = "--namespace",
      paramLabel = "NAME",
      defaultValue = "default",
      description = "The namespace. Default: `${DEFAULT-VALUE}`.")
  private String namespace = "";

  /**
   * Its name.
   *
   * @throws org.tallyring.console.failure.CliException if that breaks the rule for names
   */
  public String name() {
    return NameChecks.checked("--namespace", namespace);
  }
}
