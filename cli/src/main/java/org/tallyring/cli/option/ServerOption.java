package org.tallyring.cli.option;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.DurationOption;
import org.tallyring.connection.Timeouts;
import org.tallyring.console.failure.CliException;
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
    if (timeout == null) {
      return Timeouts.DEFAULT;
    }
    Duration limit = DurationOption.parse("--timeout", timeout);
    if (limit.isZero()) {
      throw CliException.usage("--timeout", timeout, DurationOption.RULE);
    }
    return Timeouts.of(limit);
  }
}
