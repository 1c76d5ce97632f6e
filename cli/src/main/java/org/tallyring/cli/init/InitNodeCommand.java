package org.tallyring.cli.init;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.NodeFile;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.connection.HostPort;
import org.tallyring.transport.file.DurableFiles;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "node",
    description = {
      "Writes the configuration of a further node, and adds its host to the certificate.",
      "The node gets the settings of the highest-numbered node, apart from its zone and addresses, and is not a ZooKeeper voter."
    },
    footer = {"", "Examples:", "  tally init node my-cluster --host 10.0.0.4"})
final class InitNodeCommand extends ConsoleCommand {

  private static final Pattern FILE_NAME = Pattern.compile("node-([0-9]{1,9})\\.conf");

  /** The settings that describe one machine or a voter. */
  private static final Pattern NOT_INHERITED =
      Pattern.compile(".*\\.(id|host|listen|zone|data-dir)|zookeeper\\.(servers|seed-dir)");

  @Parameters(
      paramLabel = "DIR",
      description = "The directory that `tally init cluster --nodes` wrote.")
  private Path directory = Path.of("");

  @Option(
      names = "--host",
      paramLabel = "HOST",
      required = true,
      description = "The new node's host name or IP address.")
  private String host = "";

  @Option(
      names = "--zone",
      paramLabel = "ZONE",
      description = "The new node's failure zone. Default: none.")
  private @Nullable String zone;

  @Override
  public void run() {
    try {
      NavigableMap<Integer, NodeFile> nodes = nodes();
      List<String> hosts = new ArrayList<>();
      nodes.values().forEach(node -> hosts.add(node.address().host()));
      if (hosts.stream().allMatch(ClusterLayout::isLoopback) && !ClusterLayout.isLoopback(host)) {
        throw CliException.usage("--host", host, "a loopback address, as the other nodes have");
      }
      hosts.add(host);
      InitClusterCommand.checkHosts("--host", hosts);
      PlannedProcess node = plan("node-" + (nodes.lastKey() + 1), nodes.lastEntry().getValue());
      certify(node.settings().getOrDefault("tls.cert", "").toString());
      Path file = directory.resolve(node.fileName());
      DurableFiles.write(file, node.fileText());
      HostBundles bundles = new HostBundles(directory);
      bundles.add(node);
      console.out().println("wrote " + file);
      if (ClusterLayout.isLoopback(host)) {
        console.out().printf("%nStart the node, with the TALLY_HEAP of the others:%n%n");
      } else {
        console
            .out()
            .printf(
                "%nCopy its bundle to %s, and start the node there, with the TALLY_HEAP of the others:%n%n",
                host);
        console.out().println(bundles.copyCommand(host));
      }
      console.println(ClusterFiles.command(directory.toAbsolutePath().normalize(), node));
    } catch (IOException e) {
      throw CliException.failed("cannot add a node to " + directory + ": " + e, e);
    }
  }

  private NavigableMap<Integer, NodeFile> nodes() throws IOException {
    NavigableMap<Integer, NodeFile> nodes = new TreeMap<>();
    try (Stream<Path> files = Files.isDirectory(directory) ? Files.list(directory) : Stream.of()) {
      for (Path file : files.toList()) {
        Matcher name = FILE_NAME.matcher(file.getFileName().toString());
        if (name.matches()) {
          nodes.put(Integer.parseInt(name.group(1)), NodeFile.read(file));
        }
      }
    }
    if (nodes.isEmpty()) {
      throw CliException.usage(
          "DIR", directory, "a directory that `tally init cluster --nodes` wrote");
    }
    return nodes;
  }

  private PlannedProcess plan(String id, NodeFile template) {
    String templateData =
        template.settings().getOrDefault("node.data-dir", "data/" + template.id());
    String data = templateData.replaceFirst(Pattern.quote(template.id()) + "$", id);
    Map<String, Object> settings = new TreeMap<>(template.settings());
    settings.keySet().removeIf(NOT_INHERITED.asMatchPredicate());
    settings.replaceAll((key, value) -> value.toString().replace(templateData, data));
    settings.putAll(Map.of("node.id", id, "node.host", host, "node.data-dir", data));
    if (zone != null) {
      settings.put("node.zone", HostZones.checked("--zone", zone));
    } else if (!template.settings().getOrDefault("node.zone", "").isEmpty()) {
      console.note(
          "%s has no zone, unlike %s; set node.zone in its file".formatted(id, template.id()));
    }
    return new PlannedProcess("node", id, new HostPort(host, template.address().port()), settings);
  }

  private void certify(String certificate) throws IOException {
    SecurityDirectory security = new SecurityDirectory(directory.resolve("security"));
    if (Files.exists(security.certificate())) {
      security.complete(List.of(host), Instant.now());
      security.warnings(List.of(host), Instant.now()).forEach(console::note);
    } else if (!certificate.isEmpty()) {
      console.note("the new node needs a certificate for " + host + " in " + certificate);
    }
  }
}
