package org.tallyring.cli.option;

import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ServerConnection;
import picocli.CommandLine.Option;

/** The {@code --metric} option. */
public final class MetricOption {

  @Option(
      names = "--metric",
      paramLabel = "NAME",
      description =
          "The metric. Default: the first metric of the namespace (clicks in the"
              + " namespace `default`).")
  private @Nullable String metric;

  /**
   * Returns the given metric, or else looks up the first metric of the namespace.
   *
   * @throws org.tallyring.cli.console.CliException if the name is invalid or the lookup fails
   */
  public String name(ServerConnection connection, String namespace) {
    if (metric != null) {
      return NameArguments.checked("--metric", metric);
    }
    return connection.namespace(namespace).getMetrics(0).getName();
  }
}
