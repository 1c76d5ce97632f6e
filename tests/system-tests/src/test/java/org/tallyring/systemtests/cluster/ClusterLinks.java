package org.tallyring.systemtests.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.systemtests.proxy.Link;

/**
 * Proxies each connection of a shard, so that faults can cut them individually.
 *
 * <p>Each shard reaches ZooKeeper and the bookies through its own loopback address, where links
 * listen on the same ports that the servers use on 127.0.0.1. ZooKeeper's address is in the shard's
 * configuration. A bookie advertises one host name, which each JVM resolves through its own hosts
 * file: to 127.0.0.1 for the bookie, and to the shard's loopback address for a shard. Clients in
 * this JVM reach a shard through an HTTP proxy, which needs no extra address. Shards can reach each
 * other in the same way. All roles of a node use the links of its shard.
 */
public final class ClusterLinks implements AutoCloseable {

  /** Shard {@code n} uses 127.0.0.(10 + n). */
  private static final int FIRST_ADDRESS = 10;

  private final Path directory;
  private final EnsemblePorts zookeepers;
  private final Map<String, Integer> bookiePorts;
  private final ZooKeeperLinks betweenZookeepers;
  private final Map<String, List<Link>> toZookeeper = new ConcurrentHashMap<>();
  private final Map<String, List<Link>> toBookies = new ConcurrentHashMap<>();
  private final Map<String, Link> fromClients = new ConcurrentHashMap<>();
  private final Map<String, Link> toPeers = new ConcurrentHashMap<>();
  private final Map<String, Integer> shardPorts = new ConcurrentHashMap<>();
  private final Map<String, List<Integer>> nodePorts = new ConcurrentHashMap<>();
  private final Map<Integer, Integer> proxyOfPort = new ConcurrentHashMap<>();
  private final @Nullable ProxySelector previousSelector = ProxySelector.getDefault();

  ClusterLinks(Path directory, EnsemblePorts zookeepers, Map<String, Integer> bookiePorts) {
    this.directory = directory;
    this.zookeepers = zookeepers;
    betweenZookeepers = new ZooKeeperLinks(zookeepers);
    this.bookiePorts = bookiePorts;
    ProxySelector.setDefault(new ShardProxySelector());
  }

  /** Routes this JVM's connections to shards through their proxies. Others are direct. */
  private final class ShardProxySelector extends ProxySelector {
    @Override
    public List<Proxy> select(URI uri) {
      Integer proxy = proxyOfPort.get(uri.getPort());
      return List.of(
          proxy == null
              ? Proxy.NO_PROXY
              : new Proxy(
                  Proxy.Type.HTTP, new InetSocketAddress(InetAddress.getLoopbackAddress(), proxy)));
    }

    @Override
    public void connectFailed(URI uri, SocketAddress address, IOException failure) {
      // The caller also gets the exception.
    }
  }

  /** Creates a shard's links unless they exist. Call this before starting the shard. */
  void add(String shard, int number, int shardPort) {
    if (toZookeeper.containsKey(shard)) {
      return;
    }
    InetAddress address = address(number);
    toZookeeper.put(shard, List.of(Link.toFirstOf(address, zookeepers.clientPortsFrom(number))));
    toBookies.put(shard, linksTo(address, bookiePorts.values()));
    addClientLink(shard, shardPort);
  }

  /** Creates a node's links. It chooses among all voters, and reaches its own bookie directly. */
  void addNode(String shard, int number, int shardPort, int aggregatorPort) {
    List<Integer> otherBookies = new ArrayList<>(bookiePorts.values());
    int ownBookie = otherBookies.remove(number - 1);
    toBookies.put(shard, linksTo(address(number), otherBookies));
    toZookeeper.put(shard, linksTo(address(number), zookeepers.clientPortsFrom(number)));
    addClientLink(shard, shardPort);
    proxyOfPort.put(aggregatorPort, clients(shard).port());
    nodePorts.put(shard, List.of(shardPort, ownBookie, zookeepers.clientPort(number)));
  }

  private static List<Link> linksTo(InetAddress address, Collection<Integer> ports) {
    return ports.stream().map(port -> Link.to(address, port)).toList();
  }

  private void addClientLink(String shard, int shardPort) {
    Link clients = Link.ofHttpProxy();
    fromClients.put(shard, clients);
    proxyOfPort.put(shardPort, clients.port());
    shardPorts.put(shard, shardPort);
  }

  /** The JVM options that route a shard's connections to other shards through a link. */
  List<String> peerOptions(String shard) {
    return List.of(
        "-Dhttps.proxyHost=127.0.0.1",
        "-Dhttps.proxyPort=" + toPeers.computeIfAbsent(shard, first -> Link.ofHttpProxy()).port(),
        // Without an empty nonProxyHosts, Java bypasses the proxy for loopback addresses.
        "-Dhttp.nonProxyHosts=");
  }

  static InetAddress address(int number) {
    try {
      return InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) (FIRST_ADDRESS + number)});
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException("number: " + number + " (expected: a small one)", e);
    }
  }

  /**
   * The shard's {@code zookeeper.connect}. A separate shard has one link, which leads to its
   * preferred server, and to another only while that one is down.
   */
  String zookeeperOf(String shard, int number) {
    return zookeeper(shard).stream()
        .map(link -> address(number).getHostAddress() + ":" + link.port())
        .collect(Collectors.joining(","));
  }

  public ZooKeeperLinks betweenZookeepers() {
    return betweenZookeepers;
  }

  /** The JVM option that resolves bookie names for a shard; number 0 is for the bookies. */
  String hostsOption(int number) {
    String bookieAddress = number == 0 ? "127.0.0.1" : address(number).getHostAddress();
    Map<String, String> addresses = new LinkedHashMap<>();
    bookiePorts.keySet().forEach(bookie -> addresses.put(host(bookie), bookieAddress));
    return hostsOption("hosts-" + number, addresses);
  }

  /** The JVM option that resolves the peers of a ZooKeeper server. */
  String zookeeperHostsOption(int number) {
    return hostsOption("hosts-zookeeper-" + number, betweenZookeepers.addressesFor(number));
  }

  /** The JVM option that resolves the bookies and voters for a node. */
  String nodeHostsOption(int number) {
    Map<String, String> addresses = new LinkedHashMap<>(betweenZookeepers.addressesFor(number));
    bookiePorts
        .keySet()
        .forEach(bookie -> addresses.put(host(bookie), address(number).getHostAddress()));
    addresses.put(host("bookie-" + number), "127.0.0.1");
    return hostsOption("hosts-" + number, addresses);
  }

  private String hostsOption(String name, Map<String, String> addresses) {
    StringBuilder hosts = new StringBuilder("127.0.0.1 localhost\n");
    try {
      hosts.append("127.0.0.1 ").append(InetAddress.getLocalHost().getHostName()).append('\n');
    } catch (UnknownHostException e) {
      // The child processes could not resolve the local host name either.
    }
    addresses.forEach(
        (host, address) -> hosts.append(address).append(' ').append(host).append('\n'));
    Path file = directory.resolve(name);
    try {
      Files.writeString(file, hosts);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return "-Djdk.net.hosts.file=" + file;
  }

  /** The host name that a bookie advertises. */
  static String host(String bookie) {
    return bookie + ".test";
  }

  /** Between a shard and ZooKeeper. */
  public List<Link> zookeeper(String shard) {
    return link(toZookeeper, shard);
  }

  /** Between a shard and each of the bookies. */
  public List<Link> bookies(String shard) {
    return link(toBookies, shard);
  }

  /** Between this JVM and a shard. */
  public Link clients(String shard) {
    return link(fromClients, shard);
  }

  /** Blocks one shard's calls to another. Calls in the other direction still pass. */
  public void cutCalls(String from, String to) {
    link(toPeers, from).cut(link(shardPorts, to));
  }

  /** Partitions a node from the other nodes and the clients. Its roles still reach each other. */
  public void cutOffNode(String shard, String voter) {
    betweenZookeepers.cutOff(voter);
    clients(shard).cut();
    for (String other : nodePorts.keySet()) {
      if (!other.equals(shard)) {
        cutConnections(shard, other);
        cutConnections(other, shard);
      }
    }
  }

  private void cutConnections(String from, String to) {
    Stream.of(zookeeper(from), bookies(from), List.of(link(toPeers, from)))
        .flatMap(List::stream)
        .forEach(link -> link(nodePorts, to).forEach(link::cut));
  }

  private static <L> L link(Map<String, L> links, String shard) {
    L link = links.get(shard);
    if (link == null) {
      throw new IllegalArgumentException(
          "shard: " + shard + " (expected: one of " + links.keySet() + ")");
    }
    return link;
  }

  public void heal() {
    betweenZookeepers.heal();
    toZookeeper.values().forEach(links -> links.forEach(Link::heal));
    toBookies.values().forEach(links -> links.forEach(Link::heal));
    fromClients.values().forEach(Link::heal);
    toPeers.values().forEach(Link::heal);
  }

  @Override
  public void close() {
    ProxySelector.setDefault(previousSelector);
    betweenZookeepers.close();
    toZookeeper.values().forEach(links -> links.forEach(Link::close));
    toBookies.values().forEach(links -> links.forEach(Link::close));
    fromClients.values().forEach(Link::close);
    toPeers.values().forEach(Link::close);
  }
}
