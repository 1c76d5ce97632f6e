package org.tallyring.shardserver.admission;

import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.disk.DiskShortage;

/** Rejects every batch while the bookies have only their reserve left. */
record DiskCheck(Supplier<Optional<DiskShortage>> disks) implements Check {

  @Override
  public @Nullable Verdict check(Candidate batch) {
    DiskShortage shortage = disks.get().orElse(null);
    return shortage == null
        ? null
        : batch.respond(
            BatchResponses.diskFull(shortage, batch.submission()).setNotDuplicate(true));
  }
}
