package org.tallyring.cli.option;

import picocli.CommandLine.Option;

/** The {@code --namespace} option. */
public final class NamespaceOption {

  @Option(
      names = "--namespace",
      paramLabel = "NAME",
      defaultValue = "default",
      description = "The namespace. Default: `${DEFAULT-VALUE}`.")
  private String namespace = "";

  /**
   * Returns the namespace name.
   *
   * @throws org.tallyring.cli.console.CliException if it is invalid
   */
  public String name() {
    return NameArguments.checked("--namespace", namespace);
  }
}
