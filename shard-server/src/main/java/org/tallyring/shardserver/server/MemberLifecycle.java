package org.tallyring.shardserver.server;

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
 * How this process stands as a member, and that its registration says so. What others decide on is
 * the assignment and the drains beside it; the state is for people, and follows from those.
 * Thread-safe.
 */
final class MemberLifecycle {

  private static final Logger log = LoggerFactory.getLogger(MemberLifecycle.class);

  private static final Set<MemberState> LIVE =
      EnumSet.of(MemberState.JOINING, MemberState.ACTIVE, MemberState.DRAINING);

  private final Membership membership;
  private final Member member;
  private final UnaryOperator<Member> changing;
  private MemberState state = MemberState.JOINING;

  /**
   * A life that has not begun.
   *
   * @param member who it is; its state is set here
   * @param changing adds what may change while it lives
   */
  MemberLifecycle(Membership membership, Member member, UnaryOperator<Member> changing) {
    this.membership = membership;
    this.member = member;
    this.changing = changing;
  }

  /** Registers. */
  void join() {
    membership.join(saying(state()));
  }

  synchronized MemberState state() {
    return state;
  }

  /**
   * Whether it is past its beginning and before its end. Without a session it keeps what it has,
   * and goes on with it.
   */
  synchronized boolean hasItsPart() {
    return state == MemberState.ACTIVE || state == MemberState.DEAD;
  }

  /** Follows what the cluster has come to. */
  synchronized void follow(ClusterView view) {
    Member seen = view.members().get(member.getId());
    boolean isSeen = seen != null && seen.getIncarnation() == member.getIncarnation();
    if (isSeen
        && view.draining().contains(member.getId())
        && state.next().contains(MemberState.DRAINING)) {
      move(MemberState.DRAINING);
    } else if (state == MemberState.JOINING && view.servesItsShare(member.getId())) {
      move(MemberState.ACTIVE);
    }
    // Whatever became of an earlier word: others go by what they see.
    if (isSeen && LIVE.contains(state) && !saying(state).equals(seen)) {
      membership.update(saying(state));
    }
  }

  /** A process whose session ended is dead to the others, and joins anew when it is back. */
  synchronized void onSession(SessionState session) {
    if (session == SessionState.LOST && state.next().contains(MemberState.DEAD)) {
      move(MemberState.DEAD);
    } else if (session == SessionState.CONNECTED && state == MemberState.DEAD) {
      move(MemberState.JOINING);
      membership.update(saying(state));
    }
  }

  /** Ends the registration. */
  void leave() {
    synchronized (this) {
      if (state.next().contains(MemberState.LEFT)) {
        move(MemberState.LEFT);
      }
    }
    membership.leave();
  }

  private void move(MemberState next) {
    log.info("{}: {} to {}", member.getId(), state, next);
    state = state.to(next);
  }

  private Member saying(MemberState said) {
    return changing.apply(member).toBuilder()
        .setState(org.tallyring.proto.v1.MemberState.valueOf("MEMBER_STATE_" + said))
        .build();
  }
}
