package org.tallyring.shardserver.ownership.intake;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.Outcomes;
import org.tallyring.proto.internal.v1.SkippedRows;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.journal.Position;

/**
 * Journals which rows did not count. Only {@code apply} finds that out, so the outcome of an entry
 * travels with a later one, at no further append. Not thread-safe.
 *
 * <p>No outcome is lost: a snapshot is stored only after those up to its position are durable, and
 * the next owner finds the others again when it replays.
 */
public final class PendingOutcomes {

  /** The outcomes that no applied entry has carried. */
  private final Set<SkippedRows> pending = new LinkedHashSet<>();

  /** Those of them that no entry in flight carries either. */
  private final Set<SkippedRows> unsent = new LinkedHashSet<>();

  private final Map<Long, Long> keyDeletions = new HashMap<>();

  /** Notes the entry that the engine has applied last. */
  public void applied(Position position, JournalEntry entry, RangeEngine engine) {
    if (entry.hasKeysDeleted()) {
      keyDeletions.merge(entry.getKeysDeleted().getNamespaceUid(), 1L, Long::sum);
    } else if (entry.hasNamespaceDeleted()) {
      keyDeletions.keySet().removeIf(engine::isDeleted);
    }
    for (SkippedRows carried : entry.getOutcomes().getSkippedList()) {
      pending.remove(carried);
      unsent.remove(carried);
    }
    for (int batch = 0;
        entry.hasOutcomes() && batch < entry.getBatches().getBatchesCount();
        batch++) {
      int[] rows = engine.skippedRows(batch);
      if (rows.length > 0
          || engine.isDeleted(entry.getBatches().getBatches(batch).getNamespaceUid())) {
        BitSet bits = new BitSet();
        Arrays.stream(rows).forEach(bits::set);
        SkippedRows skipped =
            SkippedRows.newBuilder()
                .setBatch(position.cursor(batch))
                .setRows(ByteString.copyFrom(bits.toByteArray()))
                .build();
        pending.add(skipped);
        unsent.add(skipped);
      }
    }
  }

  /** The outcomes for the next entry, which follows this many that are not applied yet. */
  Outcomes take(int inFlight) {
    Outcomes outcomes = Outcomes.newBuilder().setUndecided(inFlight).addAllSkipped(unsent).build();
    unsent.clear();
    return outcomes;
  }

  /** The outcomes of applied entries that the applied journal lacks. */
  public List<SkippedRows> pending() {
    return List.copyOf(pending);
  }

  /**
   * By namespace uid, the number of applied entries that deleted keys. Expiry is not among them.
   */
  public Map<Long, Long> keyDeletions() {
    return Map.copyOf(keyDeletions);
  }
}
