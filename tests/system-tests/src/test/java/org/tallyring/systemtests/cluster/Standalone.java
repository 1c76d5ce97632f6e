package org.tallyring.systemtests.cluster;

import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.UpdateNamespaceRequest;
import org.tallyring.systemtests.dataset.DataSelection;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;

/** A whole cluster in one process, which can be killed and restarted on the same data. */
public final class Standalone implements AutoCloseable {

  /** Fixed, so that tests do not depend on the machine's core count. */
  public static final int RANGES = 8;

  private static final int SHARDS = 3;

  private static @Nullable Standalone shared;

  private final Processes processes;
  private final Path data;
  private final int port;
  private final List<String> jvmOptions;
  private final int ranges;
  private final ClusterApi api;
  private TallyProcess process;

  private Standalone(Standalone running, Processes processes) {
    this.processes = processes;
    data = running.data;
    port = running.port;
    jvmOptions = running.jvmOptions;
    ranges = running.ranges;
    process = running.process;
    api = new ClusterApi(address());
  }

  private Standalone(Processes processes, List<String> jvmOptions, int ranges) {
    this.jvmOptions = jvmOptions;
    this.ranges = ranges;
    this.processes = processes;
    data = processes.directory().resolve("data");
    // The aggregator, three shards, and the embedded ZooKeeper at 20.
    port = Ports.base(0, 1, 2, 3, 20);
    api = new ClusterApi(address());
    process = launch();
  }

  /** Starts a cluster in an empty directory and waits until it is ready. */
  public static Standalone start(Processes processes) {
    return withHeap(processes, "512m");
  }

  /** As {@link #start}, with a maximum heap such as {@code 128m}. */
  public static Standalone withHeap(Processes processes, String heap) {
    return start(processes, List.of("-Xmx" + heap), RANGES);
  }

  /** As {@link #start}, with 4 ranges that flush their heads to history files at this size. */
  public static Standalone withHeadBytes(Processes processes, int bytes) {
    return start(processes, List.of("-Xmx512m", "-Dtally.history.head-bytes=" + bytes), 4);
  }

  /** As {@link #start}, with other JVM options and ranges. */
  public static Standalone start(Processes processes, List<String> jvmOptions, int ranges) {
    Standalone standalone = new Standalone(processes, jvmOptions, ranges);
    standalone.awaitReady();
    return standalone;
  }

  /**
   * Returns the cluster that the classes of a tier share, because a start takes longer than most of
   * their tests. Starts it if necessary, and waits until it is ready. Callers use their own
   * namespaces or keys, and do not load the large public data sets, which would fill its heap.
   *
   * @param processes the test class's processes, for CLI commands
   */
  public static synchronized Standalone shared(Processes processes) {
    if (shared == null || !shared.process.isAlive()) {
      shared = start(Processes.shared());
    }
    return new Standalone(shared, processes);
  }

  /** Returns the shared cluster, or starts a separate one if the data sets have their full size. */
  public static Standalone forDataSets(Processes processes) {
    return DataSelection.isFullSize() ? start(processes) : shared(processes);
  }

  /** Restarts the cluster on the same data and waits until it is ready. */
  public void restart() {
    process = launch();
    awaitReady();
  }

  private TallyProcess launch() {
    return processes.start(
        "standalone",
        // Tests end before C2 compilation pays off.
        Stream.concat(jvmOptions.stream(), Stream.of("-XX:TieredStopAtLevel=1")).toList(),
        List.of(
            "standalone",
            "--data",
            data.toString(),
            "--shards",
            Integer.toString(SHARDS),
            "--ranges",
            Integer.toString(ranges),
            "--port",
            Integer.toString(port)));
  }

  private void awaitReady() {
    process.awaitOutput("tallyring is ready: http://127.0.0.1:" + port, TIMEOUT);
  }

  public TallyProcess process() {
    return process;
  }

  /** The aggregator's port. */
  public int port() {
    return port;
  }

  /** The aggregator, {@code host:port}. */
  public String address() {
    return "127.0.0.1:" + port;
  }

  /** The {@code host:port} of a shard, numbered from 1. */
  public String shardAddress(int number) {
    return "127.0.0.1:" + (port + number);
  }

  public ClusterApi api() {
    return api;
  }

  /**
   * Waits until every shard lists a definition that meets the condition. A shard sees a change a
   * few milliseconds after the call that made it has returned.
   *
   * @param condition gets the default instance if the namespace is absent
   */
  public void awaitDefinition(String namespace, Predicate<NamespaceDefinition> condition) {
    for (int shard = 1; shard <= SHARDS; shard++) {
      try (ClusterApi direct = new ClusterApi(shardAddress(shard))) {
        await("shard " + shard + " to see the change of " + namespace)
            .until(
                () ->
                    direct
                        .admin()
                        .listNamespaces(
                            ListNamespacesRequest.newBuilder().addNames(namespace).build())
                        .getNamespacesList()
                        .stream()
                        .findFirst()
                        .orElse(NamespaceDefinition.getDefaultInstance()),
                condition);
      }
    }
  }

  /** Waits until every shard lists a new namespace. */
  public void awaitNamespace(String name) {
    awaitDefinition(name, listed -> listed.getName().equals(name));
  }

  /** Waits until every shard lists the result of all earlier changes of an existing namespace. */
  public void awaitLatestDefinition(String namespace) {
    // Unlike GetNamespace, a dry run reads ZooKeeper.
    UpdateNamespaceRequest nothing =
        UpdateNamespaceRequest.newBuilder().setNamespace(namespace).setDryRun(true).build();
    NamespaceDefinition stored = api.admin().updateNamespace(nothing).getNamespace();
    awaitDefinition(
        namespace,
        listed ->
            listed.getUid() == stored.getUid() && listed.getRevision() >= stored.getRevision());
  }

  /** Runs CLI commands against this cluster. */
  public Tally tally() {
    return new Tally(processes, address());
  }

  @Override
  public void close() {
    api.close();
  }
}
