package org.tallyring.shardserver.failure;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.LinkFault;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;

/**
 * Combines the faults that the shards report into one view of the cluster's links, and selects the
 * shards without which all others can work with each other. Pure, so that all shards select the
 * same ones.
 *
 * <p>A selected shard counts as failed once its monitors {@linkplain Suspicions vote} against it.
 */
public final class LinkFaults {

  /**
   * One shard's report about another.
   *
   * @param mutual whether the peer reports this link too
   */
  public record Report(String reporter, String peer, LinkFault.Kind kind, boolean mutual) {

    /** A pause of the peer explains a recent report, unless the peer confirms it. */
    boolean isConfirmed() {
      return mutual || kind == LinkFault.Kind.KIND_LASTING;
    }

    boolean involves(String shardId) {
      return reporter.equals(shardId) || peer.equals(shardId);
    }
  }

  private final ClusterView view;
  private final List<Report> reports = new ArrayList<>();

  public LinkFaults(ClusterView view) {
    this.view = view;
    Collection<Member> members = view.registered().values();
    if (members.stream().allMatch(member -> member.getLinkFaultsCount() == 0)) {
      return;
    }
    Map<Long, Member> byIncarnation = new HashMap<>();
    members.forEach(member -> byIncarnation.put(member.getIncarnation(), member));
    for (Member reporter : members) {
      for (LinkFault fault : reporter.getLinkFaultsList()) {
        Member peer = byIncarnation.get(fault.getIncarnation());
        if (peer != null) {
          boolean mutual =
              peer.getLinkFaultsList().stream()
                  .anyMatch(other -> other.getIncarnation() == reporter.getIncarnation());
          reports.add(new Report(reporter.getId(), peer.getId(), fault.getKind(), mutual));
        }
      }
    }
  }

  /** The reports about one shard, confirmed or not. */
  public List<Report> about(String shardId) {
    return reports.stream().filter(report -> report.peer.equals(shardId)).toList();
  }

  /**
   * One report for each broken link between running shards. A shard that is silent towards several
   * peers and reports nothing is probably dead, so its links are omitted.
   */
  public List<Report> brokenLinks() {
    return confirmedLinks()
        .filter(
            link -> link.mutual || (view.registered().size() > 2 && about(link.peer).size() < 2))
        .toList();
  }

  private Stream<Report> confirmedLinks() {
    return reports.stream()
        .filter(report -> report.isConfirmed() || hasMoved(report))
        .filter(report -> !report.mutual || report.reporter.compareTo(report.peer) < 0);
  }

  /**
   * Whether a shard that was just cut from one peer is silent towards another. It may be unable to
   * confirm that, because the cut also separates it from ZooKeeper's leader.
   */
  private boolean hasMoved(Report report) {
    return report.kind == LinkFault.Kind.KIND_SILENT
        && earlierLinks(report.peer, List.of(report)) > 0;
  }

  /**
   * The ids of the shards that should own no ranges: those that cannot reach the bookies, and one
   * end of each broken link. Empty unless they are a minority, because overload or an outage of the
   * whole network must not empty the cluster.
   */
  public Set<String> unfit() {
    Set<String> unfit = new TreeSet<>();
    view.registered().values().stream()
        .filter(Member::getCutOffFromBookies)
        .forEach(member -> unfit.add(member.getId()));
    List<Report> links = new ArrayList<>(confirmedLinks().toList());
    // Half may lack bookies, because a voter first checks that it reaches them itself.
    boolean isMinority = 2 * unfit.size() <= view.registered().size();
    while (isMinority) {
      links.removeIf(link -> unfit.contains(link.reporter) || unfit.contains(link.peer));
      if (links.isEmpty()) {
        return unfit;
      }
      unfit.add(mostAtFault(links));
      isMinority = 2 * unfit.size() < view.registered().size();
    }
    return Set.of();
  }

  /**
   * An end with a slow disk may have too few bookies left, because it cannot reach that of the
   * other end either. Between equals, a shard without ranges is selected. That moves nothing, and
   * keeps the selection while the two ends of a repaired link withdraw their reports one after the
   * other.
   */
  private String mostAtFault(List<Report> links) {
    List<String> owners = view.assignment().value().getOwnersList();
    return links.stream()
        .flatMap(link -> Stream.of(link.reporter, link.peer))
        .distinct()
        .max(
            Comparator.<String>comparingLong(
                    id -> links.stream().filter(link -> link.involves(id)).count())
                .thenComparing(id -> member(id).getSlowDisk())
                .thenComparing(id -> earlierLinks(id, links))
                .thenComparing(id -> !owners.contains(id))
                .thenComparing(this::isDrained)
                .thenComparing(id -> about(id).size())
                .thenComparing(id -> id))
        .orElseThrow();
  }

  /** The number of a shard's recently broken links, apart from those that are broken now. */
  private long earlierLinks(String shardId, List<Report> links) {
    return member(shardId).getRecentlyCutFromList().stream()
        .filter(
            peer -> links.stream().noneMatch(link -> link.involves(shardId) && link.involves(peer)))
        .count();
  }

  private Member member(String shardId) {
    return requireNonNull(view.registered().get(shardId));
  }

  /** Unlike {@link ClusterView#draining}, this does not change when the shard counts as failed. */
  private boolean isDrained(String shardId) {
    long incarnation = member(shardId).getIncarnation();
    return view.assignment().value().getDrainsList().stream()
        .anyMatch(drain -> drain.getIncarnation() == incarnation);
  }
}
