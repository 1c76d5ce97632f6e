package org.tallyring.cli.init;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.tallyring.cli.console.CliException;

/**
 * Assigns the hosts of a new cluster to failure zones, and spreads its servers over them.
 *
 * @param byHost empty for a cluster without zones
 */
public record HostZones(Map<String, String> byHost) {

  static final HostZones NONE = new HostZones(Map.of());

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*");

  /**
   * Pairs each host with the zone at its position.
   *
   * @throws CliException if a name is invalid, or the lists differ in length
   */
  static HostZones parse(List<String> hosts, List<String> zones) {
    if (zones.size() != hosts.size()) {
      throw CliException.usage(
          "--zones",
          String.join(",", zones),
          "one zone per host, in their order: " + hosts.size() + " in all");
    }
    Map<String, String> byHost = new HashMap<>();
    for (int i = 0; i < hosts.size(); i++) {
      byHost.put(hosts.get(i), checked("--zones", zones.get(i)));
    }
    return new HostZones(byHost);
  }

  static String checked(String option, String zone) {
    if (!NAME.matcher(zone).matches()) {
      throw CliException.usage(option, zone, "a name of letters, digits, '.', '_' and '-'");
    }
    return zone;
  }

  Optional<String> of(String host) {
    return Optional.ofNullable(byHost.get(host));
  }

  /**
   * Takes one host from each zone in turn, so that any first few are spread evenly. The first host,
   * which may have the data of a standalone, stays first.
   */
  List<String> interleave(List<String> hosts) {
    List<Optional<String>> zones = hosts.stream().map(this::of).toList();
    return IntStream.range(0, hosts.size())
        .boxed()
        .sorted(Comparator.comparing(i -> Collections.frequency(zones.subList(0, i), zones.get(i))))
        .map(hosts::get)
        .toList();
  }

  /** The zone without which the given number of ZooKeeper servers has no quorum, if any. */
  Optional<String> indispensable(List<String> hosts, int servers) {
    List<String> order = interleave(hosts);
    List<String> zones =
        IntStream.range(0, servers)
            .mapToObj(i -> of(order.get(i % order.size())))
            .flatMap(Optional::stream)
            .toList();
    return zones.stream()
        .filter(zone -> 2 * Collections.frequency(zones, zone) > servers)
        .findAny();
  }
}
