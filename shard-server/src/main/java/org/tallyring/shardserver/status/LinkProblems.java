package org.tallyring.shardserver.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.tallyring.proto.internal.v1.LinkFault;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.StatusProblem;
import org.tallyring.shardserver.failure.LinkFaults;
import org.tallyring.shardserver.shard.Problem;

/** Describes the shards that run, but cannot work with all others or keep failing. */
final class LinkProblems {

  private final Set<String> failed;
  private final List<StatusProblem> problems = new ArrayList<>();
  private final Set<String> impaired = new TreeSet<>();

  LinkProblems(Observations seen) {
    failed = seen.view().suspected();
    // Without a session, the view has only the reports from before the outage.
    if (!seen.connected()) {
      return;
    }
    new LinkFaults(seen.view()).brokenLinks().forEach(this::addLink);
    for (Member shard : seen.view().registered().values()) {
      if (shard.getCutOffFromBookies() && !seen.lacksBookies()) {
        impaired.add(shard.getId());
        problems.add(Problem.LINK_BROKEN.of("too few bookies respond to it", shard.getId()));
      }
    }
    seen.probation()
        .forEach((id, failures) -> {
          impaired.add(id);
          problems.add(
              Problem.NODE_FLAPPING.of(
                  "it is on probation after %s, and gets no ranges until it has been stable"
                      .formatted(failures == 1 ? "a failure" : failures + " recent failures"),
                  id));
        });
  }

  private void addLink(LinkFaults.Report link) {
    List<String> ends = List.of(link.reporter(), link.peer());
    List<String> removed = ends.stream().filter(failed::contains).toList();
    impaired.addAll(removed.isEmpty() ? ends : removed);
    String fault =
        link.kind() == LinkFault.Kind.KIND_UNRELIABLE
            ? "the link between %s and %s loses or delays packets"
            : link.mutual() ? "%s and %s cannot reach each other" : "%s cannot reach %s";
    problems.add(
        Problem.LINK_BROKEN.of(
            fault.formatted(link.reporter(), link.peer())
                + (removed.size() == 1 ? ", so " + removed.get(0) + " gets no ranges" : ""),
            ends.toArray(String[]::new)));
  }

  List<StatusProblem> problems() {
    return problems;
  }

  /** The ids of the shards that the cluster cannot rely on. */
  Set<String> impaired() {
    return impaired;
  }
}
