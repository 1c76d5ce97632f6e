package org.tallyring.cli.init;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.failure.ExitCode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "certificate",
    description = {
      "Makes a new certificate for the servers of a cluster, by the authority in its folder.",
      "Copy server.pem and server.key to all hosts; the servers take them within 5 s."
    },
    footer = {
      "",
      "Examples:",
      "  tally init certificate my-cluster/security --hosts 10.0.0.1,10.0.0.2,10.0.0.3"
    })
final class InitCertificateCommand implements Callable<Integer> {

  private final Console console;

  @Parameters(
      paramLabel = "DIR",
      description = "The folder security of the cluster; an authority is made if it has none.")
  private Path directory = Path.of("");

  @Option(
      names = "--hosts",
      paramLabel = "A,B",
      split = ",",
      required = true,
      description = "The names and addresses under which the servers are reached.")
  private List<String> hosts = new ArrayList<>();

  InitCertificateCommand(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() {
    SecurityDirectory folder = new SecurityDirectory(directory);
    try {
      folder.renew(hosts, Instant.now());
    } catch (IOException | IllegalArgumentException e) {
      throw CliException.failed("cannot make a certificate: " + e.getMessage(), e);
    }
    console.out().println("wrote " + folder.certificate() + " and " + folder.key());
    console.out().flush();
    return ExitCode.DONE;
  }
}
