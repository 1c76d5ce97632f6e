package org.tallyring.shardserver.engine.deduplication;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.EventIdRunReference;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.history.HistoryFiles;

/**
 * The event ids of a namespace at one journal position, for a snapshot. Used by one thread at a
 * time.
 *
 * <p>A flush writes the runs that are still on the heap as one file, together with the stored runs
 * that {@link RunMerge} chooses.
 */
public final class FrozenEventIds {

  private final EventIds owner;
  private final FrozenRun head;
  private final boolean keyless;
  private final int shift;
  private List<EventIdRun> runs;

  /** The runs that {@link #flush} has merged into {@link #output}. */
  private List<EventIdRun> inputs = List.of();

  private @Nullable StoredRun output;

  FrozenEventIds(EventIds owner, List<EventIdRun> runs, FrozenRun head, boolean keyless) {
    this.owner = owner;
    this.runs = runs;
    this.head = head;
    this.keyless = keyless;
    this.shift = owner.shift();
  }

  /** See {@link EventIds#shift}. */
  public int shift() {
    return shift;
  }

  /** Ids with earlier ticks have expired. */
  public int expiredBefore() {
    return head.table().expiredBefore();
  }

  /**
   * Visits the unexpired ids in a deterministic order.
   *
   * @param stored whether to include the ids in files, which blocks
   */
  public void forEach(boolean stored, EventIdTable.Visitor visitor) {
    List<EventIdRun> visited = new ArrayList<>(runs);
    visited.removeIf(run -> !stored && run instanceof StoredRun);
    visited.add(head);
    for (EventIdCursor ids = EventIdCursor.union(visited, expiredBefore()); ids.next(); ) {
      visitor.visit(
          new EventId(ids.high, ids.low, EventIdSegment.lengthOf(ids.meta)),
          EventIdSegment.slotOf(ids.meta),
          ids.payload,
          EventIdSegment.tickOf(ids.meta));
    }
  }

  /** The runs in files, oldest first. */
  public List<EventIdRunReference> references() {
    return runs.stream()
        .filter(StoredRun.class::isInstance)
        .map(run -> ((StoredRun) run).reference())
        .toList();
  }

  /** The blobs among those files. */
  public List<Blob> blobs() {
    return StoredRun.blobsOf(runs);
  }

  /** Writes the runs that are on the heap to a file. Blocks. */
  public void flush(HistoryFiles files, Supplier<HistoryFileWriter> newFile) {
    List<EventIdRunReference> stored = references();
    if (stored.size() == runs.size()) {
      return;
    }
    long newIds = runs.stream().skip(stored.size()).mapToLong(EventIdRun::count).sum();
    RunMerge.run(stored, newIds, merge -> write(merge, files, newFile));
  }

  private void write(RunMerge merge, HistoryFiles files, Supplier<HistoryFileWriter> newFile) {
    inputs = runs.subList(merge.first(), runs.size());
    EventIdCursor ids = EventIdCursor.union(inputs, expiredBefore());
    if (ids.next()) {
      EventIdRunReference reference =
          StoredRun.write(ids, merge.maxCount(), newFile.get())
              .setLevel(merge.level())
              .setKeyless(keyless)
              .build();
      output = new StoredRun(files, reference, runs.get(runs.size() - 1).generation());
    }
    runs = replaced(runs);
  }

  /** Installs the result of {@link #flush} in the live ids. Must run on the range's writer. */
  public void install() {
    owner.replaceRuns(this::replaced);
  }

  /** Replaces the inputs with the output. Some inputs may have expired since the flush began. */
  private List<EventIdRun> replaced(List<EventIdRun> before) {
    List<EventIdRun> after = new ArrayList<>();
    int position = -1;
    for (EventIdRun run : before) {
      if (inputs.contains(run)) {
        position = after.size();
      } else {
        after.add(run);
      }
    }
    if (output != null && position >= 0) {
      after.add(position, output);
    }
    return List.copyOf(after);
  }
}
