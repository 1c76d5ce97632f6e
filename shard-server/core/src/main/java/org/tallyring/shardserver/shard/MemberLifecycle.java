package org.tallyring.shardserver.shard;

import java.util.EnumSet;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Membership;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.topology.assignment.MemberState;

/**
 * Tracks this process's member state and publishes it in its registration. The state is
 * informational: it is derived from the assignment and its drain requests, which are what other
 * shards act on. Thread-safe.
 */
final class MemberLifecycle {

  private static final Logger log = LoggerFactory.getLogger(MemberLifecycle.class);

  private static final Set<MemberState> LIVE =
      EnumSet.of(MemberState.JOINING, MemberState.ACTIVE, MemberState.DRAINING);

  private final Membership membership;
  private final Member member;
  private final UnaryOperator<Member> dynamicFields;
  private MemberState state = MemberState.JOINING;

  /**
   * Starts in JOINING, without registering.
   *
   * @param member the fixed fields of the registration; this class sets the state
   * @param dynamicFields adds the fields that can change at run time
   */
  MemberLifecycle(Membership membership, Member member, UnaryOperator<Member> dynamicFields) {
    this.membership = membership;
    this.member = member;
    this.dynamicFields = dynamicFields;
  }

  void join() {
    membership.join(registration(state()));
  }

  synchronized MemberState state() {
    return state;
  }

  /**
   * Whether the shard has finished joining and is not leaving. After a lost session, it keeps
   * serving the ranges that it has.
   */
  synchronized boolean hasJoined() {
    return state == MemberState.ACTIVE || state == MemberState.DEAD;
  }

  /** Updates the state from a view. */
  synchronized void follow(ClusterView view) {
    Member seen = view.registered().get(member.getId());
    boolean isSeen = seen != null && seen.getIncarnation() == member.getIncarnation();
    boolean isDrained = view.draining().contains(member.getId());
    // A view omits the drain of a suspected shard too, which does not cancel it.
    if (isSeen
        && state == MemberState.DRAINING
        && !isDrained
        && view.members().containsKey(member.getId())) {
      transitionTo(MemberState.JOINING);
    }
    if (isSeen && isDrained && state.next().contains(MemberState.DRAINING)) {
      transitionTo(MemberState.DRAINING);
    } else if (state == MemberState.JOINING && view.servesItsShare(member.getId())) {
      transitionTo(MemberState.ACTIVE);
    }
    // Republish whenever the view differs, in case an earlier update was lost.
    if (isSeen && LIVE.contains(state) && !registration(state).equals(seen)) {
      membership.update(registration(state));
    }
  }

  /** A process whose session has expired is dead to the others, and rejoins when it reconnects. */
  synchronized void onSession(SessionState session) {
    if (session == SessionState.LOST && state.next().contains(MemberState.DEAD)) {
      transitionTo(MemberState.DEAD);
    } else if (session == SessionState.CONNECTED && state == MemberState.DEAD) {
      transitionTo(MemberState.JOINING);
      membership.update(registration(state));
    }
  }

  void leave() {
    synchronized (this) {
      if (state.next().contains(MemberState.LEFT)) {
        transitionTo(MemberState.LEFT);
      }
    }
    membership.leave();
  }

  private void transitionTo(MemberState next) {
    log.info("{}: {} to {}", member.getId(), state, next);
    state = state.to(next);
  }

  private Member registration(MemberState published) {
    return dynamicFields.apply(member).toBuilder()
        .setState(org.tallyring.proto.v1.MemberState.valueOf("MEMBER_STATE_" + published))
        .build();
  }
}
