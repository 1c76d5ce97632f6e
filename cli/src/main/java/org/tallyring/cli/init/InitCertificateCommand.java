package org.tallyring.cli.init;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.security.SecurityDirectory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "certificate",
    description = {
      "Issues a new server certificate from the cluster's CA, and keeps the hosts of the current one.",
      "Copy server.pem and server.key to all hosts; the servers reload them within 5 s."
    },
    footer = {
      "",
      "Examples:",
      "  tally init certificate my-cluster/security --hosts 10.0.0.1,10.0.0.2,10.0.0.3"
    })
final class InitCertificateCommand extends ConsoleCommand {

  @Parameters(
      paramLabel = "DIR",
      description = "The cluster's security directory. A CA is created if it has none.")
  private Path directory = Path.of("");

  @Option(
      names = "--hosts",
      paramLabel = "A,B",
      split = ",",
      required = true,
      description =
          "DNS names and IP addresses of the servers, added to those of the current certificate.")
  private List<String> hosts = new ArrayList<>();

  @Option(
      names = "--remove-hosts",
      paramLabel = "A,B",
      split = ",",
      description =
          "DNS names and IP addresses of the current certificate to omit from the new one.")
  private List<String> removed = new ArrayList<>();

  @Override
  public void run() {
    SecurityDirectory files = new SecurityDirectory(directory);
    List<String> names;
    List<String> warnings;
    try {
      files.renew(hosts, removed, Instant.now());
      names = files.hosts();
      warnings = files.warnings(hosts, Instant.now());
    } catch (IOException | IllegalArgumentException e) {
      throw CliException.failed("cannot issue a certificate: " + e.getMessage(), e);
    }
    console.out().println("wrote " + files.certificate() + " and " + files.key());
    console.println("hosts: " + String.join(", ", names));
    warnings.forEach(warning -> console.err().println("warning: " + warning));
    console.err().flush();
  }
}
