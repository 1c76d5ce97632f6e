package org.tallyring.cli.init;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.security.KubernetesSecret;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.failure.ExitCode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "security",
    description = {
      "Makes what a cluster encrypts with and knows its callers by, as far as it is missing:",
      "an authority, a certificate for all servers, the file of callers with a first token, one for"
          + " who reads metrics, and with what shards log in to ZooKeeper.",
      "Renews a generated certificate that expires within 30 days or lacks a host, and keeps its hosts.",
      "Never replaces a file that Tallyring did not create."
    },
    footer = {
      "",
      "Examples:",
      "  tally init security my-cluster/security --hosts 10.0.0.1,10.0.0.2,10.0.0.3",
      "  tally init security /tmp/security --hosts '*.shop.svc' --kubernetes-secret shop-security"
    })
final class InitSecurityCommand implements Callable<Integer> {

  private final Console console;

  @Parameters(paramLabel = "DIR", description = "The folder for it.")
  private Path directory = Path.of("");

  @Option(
      names = "--hosts",
      paramLabel = "A,B",
      split = ",",
      required = true,
      description = {
        "The names and addresses under which the servers are reached, *.example.org for all of a"
            + " domain.",
        "Each also is localhost to itself."
      })
  private List<String> hosts = new ArrayList<>();

  @Option(
      names = "--kubernetes-secret",
      paramLabel = "NAME",
      description = {
        "Keep the files in this secret, too: those in it are there at first, and it gets what is"
            + " made.",
        "For a pod whose service account may get, create and update secrets."
      })
  private @Nullable String secret;

  InitSecurityCommand(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() {
    List<String> warnings;
    try {
      KubernetesSecret kept =
          secret == null ? null : KubernetesSecret.ofThisPod(secret, System.getenv());
      if (kept != null) {
        kept.readInto(directory);
      }
      SecurityDirectory folder = new SecurityDirectory(directory);
      folder.complete(
          Stream.concat(Stream.of("localhost", "127.0.0.1"), hosts.stream()).distinct().toList(),
          Instant.now());
      folder.addZookeeperLogin();
      warnings = folder.warnings(hosts, Instant.now());
      if (kept != null) {
        kept.writeFrom(directory);
      }
    } catch (IOException e) {
      throw CliException.failed("cannot make what " + directory + " should have: " + e, e);
    }
    warnings.forEach(warning -> console.err().println("warning: " + warning));
    console.err().flush();
    console
        .out()
        .println(
            directory
                + (warnings.isEmpty()
                    ? " has all that a cluster needs"
                    : " is set up, with warnings"));
    console.out().flush();
    return ExitCode.DONE;
  }
}
