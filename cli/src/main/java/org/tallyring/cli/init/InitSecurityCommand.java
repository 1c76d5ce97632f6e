package org.tallyring.cli.init;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.security.KubernetesSecret;
import org.tallyring.cli.security.SecurityDirectory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "security",
    description = {
      "Creates the missing TLS and authentication files of a cluster.",
      "These are a certificate authority (CA), one certificate for all servers, the"
          + " callers file, an admin token, a read token, a metrics token, and the shards'"
          + " ZooKeeper credentials.",
      "Renews a generated certificate that expires within 30 days or lacks a host, and keeps its hosts.",
      "Never replaces a file that Tallyring did not create."
    },
    footer = {
      "",
      "Examples:",
      "  tally init security my-cluster/security --hosts 10.0.0.1,10.0.0.2,10.0.0.3",
      "  tally init security /tmp/security --hosts '*.shop.svc' --kubernetes-secret shop-security"
    })
final class InitSecurityCommand extends ConsoleCommand {

  @Parameters(paramLabel = "DIR", description = "The security directory.")
  private Path directory = Path.of("");

  @Option(
      names = "--hosts",
      paramLabel = "A,B",
      split = ",",
      required = true,
      description =
          "DNS names and IP addresses of the servers; *.example.org covers a domain."
              + " localhost and 127.0.0.1 are always included.")
  private List<String> hosts = new ArrayList<>();

  @Option(
      names = "--kubernetes-secret",
      paramLabel = "NAME",
      description =
          "Load the files from this Kubernetes secret, and store new ones in it. Must"
              + " run in a pod whose service account may get, create and update secrets.")
  private @Nullable String secret;

  @Override
  public void run() {
    List<String> warnings;
    try {
      KubernetesSecret secretStore =
          secret == null ? null : KubernetesSecret.ofThisPod(secret, System.getenv());
      if (secretStore != null) {
        secretStore.readInto(directory);
      }
      SecurityDirectory files = new SecurityDirectory(directory);
      files.complete(
          Stream.concat(Stream.of("localhost", "127.0.0.1"), hosts.stream()).distinct().toList(),
          Instant.now());
      files.addZookeeperLogin();
      files.addReadToken();
      warnings = files.warnings(hosts, Instant.now());
      if (secretStore != null) {
        secretStore.writeFrom(directory);
      }
    } catch (IOException e) {
      throw CliException.failed("cannot set up " + directory + ": " + e, e);
    }
    warnings.forEach(warning -> console.err().println("warning: " + warning));
    console.err().flush();
    console.println(directory + (warnings.isEmpty() ? " is set up" : " is set up, with warnings"));
  }
}
