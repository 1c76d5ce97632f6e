package org.tallyring.shardserver.coordination;

import org.tallyring.proto.internal.v1.Member;

/** Registers this process as one of the cluster's live shards. Thread-safe. */
public interface Membership {

  /**
   * Adds to a registration what other shards need to know about this process's access to the
   * coordination service. By default, returns it unchanged.
   */
  default Member withLoginFingerprint(Member member) {
    return member;
  }

  /**
   * Registers this process for the lifetime of its session, and again automatically after a lost
   * session. Replaces an earlier process's registration with the same id; if that process is still
   * running, its session state becomes {@link SessionState#LOST} permanently. Blocks until
   * registered.
   *
   * @throws CoordinationException if the registration failed
   */
  void join(Member member);

  /**
   * Updates the registration asynchronously. The update survives a lost session. Does nothing
   * unless the same incarnation is registered.
   */
  void update(Member member);

  /** Ends the registration. Does nothing if there is none. */
  void leave();
}
