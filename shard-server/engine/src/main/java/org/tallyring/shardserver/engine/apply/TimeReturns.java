package org.tallyring.shardserver.engine.apply;

import java.util.Objects;
import org.tallyring.proto.internal.v1.TimeReturned;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.state.NamespaceCounts;

/**
 * Sets the time of a range back. The entry loads no namespace: each one follows with its next batch
 * or definition, and clock entries visit the idle ones.
 */
public final class TimeReturns {

  private TimeReturns() {}

  public static void apply(EngineState state, TimeReturned entry) {
    long millis =
        entry.getRepair()
            ? entry.getMillis()
            : Math.max(entry.getMillis(), state.time.confirmedMillis());
    state.time.returnTo(millis, state.increments);
    state.sessions.rewind(millis);
    state.rejections.rewind(millis);
    state.events.journalTime(state.time.millis());
    state.events.rules().rewind(millis);
    for (HeldNamespace held : state.namespaces.all()) {
      // Only confirmed time affects a namespace without a write.
      if (entry.getRepair() || isAhead(held.report().watermarkMillis(), millis)) {
        state.time.aheadUids().add(held.uid());
      }
    }
  }

  /** Lets a namespace follow the last return, unless it has. Required before each write to it. */
  public static void follow(EngineState state, long uid) {
    if (!state.time.aheadUids().isEmpty() && state.time.aheadUids().remove(uid)) {
      rewind(state, uid, state.time.returnedToMillis());
    }
  }

  /** Sets a namespace back to a time, if it is ahead. */
  public static void rewind(EngineState state, long uid, long millis) {
    NamespaceCounts namespace = state.namespaces.forWriting(uid);
    if (namespace == null) {
      return;
    }
    if (isAhead(namespace.retention().watermarkMillis(), millis)) {
      namespace.retention().rewind(millis);
    }
    Objects.requireNonNull(state.namespaces.find(uid))
        .sealing()
        .rewind(namespace.definition(), millis);
    state.namespaces.rescheduleSealing(uid);
  }

  private static boolean isAhead(long watermarkMillis, long millis) {
    return watermarkMillis > millis + BatchValidator.MAX_AHEAD_MILLIS;
  }
}
