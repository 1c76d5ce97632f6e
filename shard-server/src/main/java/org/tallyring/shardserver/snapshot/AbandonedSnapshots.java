package org.tallyring.shardserver.snapshot;

import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.NamedSnapshot;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;

/**
 * Deletes incomplete snapshots whose creator has died. The controller checks when it is elected and
 * when the members change. An outdated view can fail a snapshot in progress, but cannot delete a
 * complete one.
 */
public final class AbandonedSnapshots implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(AbandonedSnapshots.class);

  private final NamedSnapshots snapshots;
  private final String shardId;
  private final ClusterWatch watch;
  private volatile boolean closed;

  /** The incarnations at the last check; empty to check at the next view. */
  private volatile Set<Long> checked = Set.of();

  public AbandonedSnapshots(NamedSnapshots snapshots, String shardId, ClusterWatch watch) {
    this.snapshots = snapshots;
    this.shardId = shardId;
    this.watch = watch;
  }

  /** Watches the cluster until it is closed. */
  public void start() {
    watch.listen(this::changed);
  }

  private void changed(ClusterView view) {
    Set<Long> before = checked;
    Set<Long> live = view.controller().equals(shardId) ? incarnations(view) : Set.of();
    checked = live;
    if (!closed && !live.isEmpty() && !live.equals(before)) {
      Blocking.THREADS.execute(this::check);
    }
  }

  @Override
  public void close() {
    closed = true;
  }

  private void check() {
    try {
      for (NamedSnapshot snapshot : snapshots.all()) {
        long creator = snapshot.getCreatorIncarnation();
        if (!snapshot.getComplete()
            && creator != 0
            && !incarnations(watch.view()).contains(creator)) {
          log.info("snapshot {}: its creator has stopped; deleting it", snapshot.getName());
          snapshots.discard(snapshot);
        }
      }
    } catch (RuntimeException e) {
      checked = Set.of();
      log.info("Cannot check for abandoned snapshots; retrying later ({})", e.toString());
    }
  }

  private static Set<Long> incarnations(ClusterView view) {
    return view.registered().values().stream()
        .map(Member::getIncarnation)
        .collect(Collectors.toSet());
  }
}
