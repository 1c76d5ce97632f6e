package org.tallyring.shardserver.namespace;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.NamespaceUse;
import org.tallyring.proto.internal.v1.TellUseRequest;
import org.tallyring.proto.internal.v1.TellUseResponse;
import org.tallyring.proto.internal.v1.UseVersion;

/**
 * Collects the changes in usage from all shards, and sends each the sums over the others. A round
 * takes one call per shard, and a second one if a sum has changed. Thread-safe.
 *
 * <p>The last report of an unresponsive shard counts until that shard leaves the cluster. A new
 * coordinator sends nothing until its first calls have ended, so shards keep their shares
 * meanwhile.
 */
final class QuotaCoordinator {
  private static final NamespaceUse NONE = NamespaceUse.getDefaultInstance();

  private static final class Peer {
    final Map<Long, NamespaceUse> uses = new HashMap<>();

    /** The namespaces whose current sums the shard lacks. */
    final Set<Long> unsent = new HashSet<>();

    Member member = Member.getDefaultInstance();
    UseVersion version = UseVersion.getDefaultInstance();
    @Nullable UseVersion lastUpdate;
    CompletableFuture<?> call = completedFuture(null);
  }

  private final long process;
  private final BiFunction<Member, TellUseRequest, CompletableFuture<TellUseResponse>> rpc;
  private final Map<String, Peer> peers = new HashMap<>();
  private final Map<Long, NamespaceUse> totals = new HashMap<>();
  private final Set<Long> limited = new HashSet<>();

  /** The namespaces whose totals have changed since the last calls. */
  private final Set<Long> changed = new HashSet<>();

  private @Nullable CompletableFuture<?> firstRound;
  private long updates;

  QuotaCoordinator(
      long process, BiFunction<Member, TellUseRequest, CompletableFuture<TellUseResponse>> rpc) {
    this.process = process;
    this.rpc = rpc;
  }

  /** Starts sending the sums of a namespace. */
  synchronized void include(long uid) {
    limited.add(uid);
    changed.add(uid);
  }

  /** Stops sending the sums of a namespace, and drops its reports if it was deleted. */
  synchronized void exclude(long uid, boolean deleted) {
    limited.remove(uid);
    if (deleted) {
      totals.remove(uid);
      peers.values().forEach(peer -> peer.uses.remove(uid));
    }
  }

  /** Drops all reports. */
  synchronized void resign() {
    peers.clear();
    totals.clear();
    changed.clear();
    firstRound = null;
  }

  synchronized void runRound(Map<String, Member> members) {
    Maps.filterKeys(peers, id -> !members.containsKey(id)).values().forEach(this::dropReports);
    peers.keySet().retainAll(members.keySet());
    members.forEach(
        (id, member) -> peers.computeIfAbsent(id, absent -> new Peer()).member = member);
    call(peer -> true);
    CompletableFuture<?> round =
        CompletableFuture.allOf(
            peers.values().stream().map(peer -> peer.call).toArray(CompletableFuture[]::new));
    if (firstRound == null) {
      firstRound = round;
    }
    var _ = round.whenComplete((done, failure) -> call(peer -> !peer.unsent.isEmpty()));
  }

  private synchronized void call(Predicate<Peer> needed) {
    List<Long> uids = List.copyOf(Sets.intersection(changed, limited));
    changed.clear();
    for (Peer peer : peers.values()) {
      peer.unsent.addAll(uids);
      if (peer.call.isDone() && needed.test(peer)) {
        UseVersion expected = peer.lastUpdate;
        // A lost response may have reported a mismatch.
        peer.lastUpdate = null;
        TellUseRequest request = nextRequest(peer);
        peer.call =
            rpc.apply(peer.member, request)
                .thenAccept(report -> receive(peer, request, report, expected));
      }
    }
  }

  private TellUseRequest nextRequest(Peer peer) {
    TellUseRequest.Builder request = TellUseRequest.newBuilder().setSince(peer.version);
    if (firstRound != null && firstRound.isDone()) {
      for (long uid : Sets.intersection(peer.unsent, limited)) {
        request.putOthers(
            uid, add(totals.getOrDefault(uid, NONE), -1, peer.uses.getOrDefault(uid, NONE)));
      }
      peer.unsent.clear();
    }
    return request
        .setUpdate(UseVersion.newBuilder().setProcess(process).setNumber(++updates))
        .build();
  }

  private synchronized void receive(
      Peer peer, TellUseRequest request, TellUseResponse report, @Nullable UseVersion expected) {
    if (peers.get(peer.member.getId()) != peer) {
      return;
    }
    // The shard has restarted, missed an update, or applied one from another coordinator.
    if (report.hasPreviousUpdate() && !report.getPreviousUpdate().equals(expected)) {
      peer.unsent.addAll(limited);
    }
    if (report.getVersion().getProcess() != peer.version.getProcess()) {
      dropReports(peer);
    }
    peer.lastUpdate = request.getUpdate();
    peer.version = report.getVersion();
    report.getChangesMap().forEach((uid, use) -> replace(uid, peer.uses.put(uid, use), use));
  }

  private void dropReports(Peer peer) {
    peer.uses.forEach((uid, use) -> replace(uid, use, NONE));
    peer.uses.clear();
  }

  private void replace(long uid, @Nullable NamespaceUse before, NamespaceUse after) {
    if (!after.equals(before)) {
      NamespaceUse total = add(totals.getOrDefault(uid, NONE), 1, after);
      totals.put(uid, before == null ? total : add(total, -1, before));
      changed.add(uid);
    }
  }

  static NamespaceUse add(NamespaceUse sum, int sign, NamespaceUse use) {
    return NamespaceUse.newBuilder()
        .setRate(sum.getRate() + sign * use.getRate())
        .setKeys(sum.getKeys() + sign * use.getKeys())
        .setWatchers(sum.getWatchers() + sign * use.getWatchers())
        .setBytesInFlight(sum.getBytesInFlight() + sign * use.getBytesInFlight())
        .setDebt(sum.getDebt() + sign * use.getDebt())
        .setMemory(sum.getMemory() + sign * use.getMemory())
        .build();
  }
}
