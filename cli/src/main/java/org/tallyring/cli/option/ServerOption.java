package org.tallyring.cli.option;

import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.DurationOption;
import org.tallyring.connection.Timeouts;
import picocli.CommandLine.Option;

/** The server address, credentials and {@code --timeout} of a client command. */
public final class ServerOption extends ServerAddressOption {

  @Option(
      names = "--timeout",
      paramLabel = "SPAN",
      description =
          "The timeout for connecting and for each response, for example 1m. Default:"
              + " 15s to connect, 30s for a response.")
  private @Nullable String timeout;

  @Override
  public Timeouts timeouts() {
    return timeout == null
        ? Timeouts.DEFAULT
        : Timeouts.of(DurationOption.positive("--timeout", timeout));
  }
}
