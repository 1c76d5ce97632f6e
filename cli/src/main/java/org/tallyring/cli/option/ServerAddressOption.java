package org.tallyring.cli.option;

import org.tallyring.connection.HostPort;
import org.tallyring.connection.Login;
import org.tallyring.connection.ServerConnection;
import org.tallyring.connection.Timeouts;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The server address and credentials, for commands that define their own {@code --timeout}. */
public class ServerAddressOption {

  @Option(
      names = "--server",
      paramLabel = "HOST:PORT",
      defaultValue = "${env:TALLY_SERVER:-127.0.0.1:7070}",
      description = "The address of an aggregator. Default: TALLY_SERVER, else 127.0.0.1:7070.")
  private String server = "";

  @Mixin private LoginOptions login = new LoginOptions();

  public final HostPort address() {
    return HostPort.parse("--server", server);
  }

  public final Login login() {
    return login.login(server);
  }

  Timeouts timeouts() {
    return Timeouts.DEFAULT;
  }

  public final ServerConnection connection() {
    return ServerConnection.to(address(), timeouts(), login());
  }
}
