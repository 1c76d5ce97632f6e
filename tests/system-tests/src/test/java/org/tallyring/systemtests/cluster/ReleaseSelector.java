package org.tallyring.systemtests.cluster;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.systemtests.cluster.ClusterLayout.Role;
import org.tallyring.systemtests.process.PreviousRelease;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;

/**
 * Starts each process of a {@link ProcessCluster} from this build or from an earlier release. Not
 * thread-safe.
 */
final class ReleaseSelector {

  private final Processes processes;

  /** The jars of the processes that run an earlier release, by process name. */
  private final Map<String, Path> earlier = new HashMap<>();

  private final Set<String> upgraded = new HashSet<>();

  private boolean holdsFormat;

  ReleaseSelector(Processes processes) {
    this.processes = processes;
  }

  /**
   * Selects the jar of an earlier release, or else this build, for the later starts of a process.
   */
  void select(String name, @Nullable Path jar) {
    earlier.compute(name, (same, before) -> jar);
  }

  /** Selects this build for a process that rejoins nodes of an earlier release. */
  void upgrade(String name) {
    earlier.remove(name);
    upgraded.add(name);
  }

  void holdFormat(boolean held) {
    holdsFormat = held;
  }

  TallyProcess start(String name, Role role) {
    List<String> arguments =
        new ArrayList<>(List.of(role.command(), "--config", role.config().toString()));
    Path jar = earlier.get(name);
    if (jar == null && holdsFormat) {
      arguments.add("--set=storage.max-format=" + PreviousRelease.STORAGE_FORMAT);
    }
    if (upgraded.contains(name)) {
      // It then writes history files while older nodes still run.
      arguments.add("--set=history.head-bytes=16384");
    }
    return jar == null
        ? processes.start(name, role.jvmOptions(), arguments)
        : processes.start(name, jar, role.jvmOptions(), arguments);
  }
}
