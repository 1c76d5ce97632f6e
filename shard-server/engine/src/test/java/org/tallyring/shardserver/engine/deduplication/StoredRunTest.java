package org.tallyring.shardserver.engine.deduplication;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.InMemoryHistory;

final class StoredRunTest {

  private static final int IDS = 1_000;

  /** Fails to map files until {@link #hasMemory} is set. */
  private static final class ScarceFiles implements HistoryFiles {

    final InMemoryHistory stored = new InMemoryHistory();
    boolean hasMemory;
    int attempts;
    int mapped;

    @Override
    public byte[] read(long file, long offset, int length) {
      return stored.read(file, offset, length);
    }

    @Override
    public ByteBuffer map(long file, long offset, int length) {
      attempts++;
      mapped += hasMemory ? 1 : 0;
      return hasMemory ? stored.map(file, offset, length) : ByteBuffer.allocate(0);
    }
  }

  @Test
  void lookupsAreExactBeforeAndAfterTheFilterCanBeMapped() {
    EventIdTable table = new EventIdTable();
    for (int i = 0; i < IDS; i++) {
      table.add(new EventId(i, 0, 8), 0, i + 1, 0);
    }
    EventIdCursor ids = table.cursor();
    ids.next();
    ScarceFiles files = new ScarceFiles();
    StoredRun run =
        new StoredRun(files, StoredRun.write(ids, IDS, files.stored.create(1)).build(), 1);

    assertLookups(run);
    assertThat(files.attempts).isLessThan(IDS / 5);

    files.hasMemory = true;
    assertLookups(run);
    assertThat(files.mapped).isOne();
  }

  private static void assertLookups(StoredRun run) {
    boolean[] candidate = new boolean[1];
    for (int i = 0; i < 2 * IDS; i++) {
      EventId id = new EventId(i, 0, 8);
      long hash = EventIdSegment.hash(id, 0);
      run.index.probe(new long[] {hash}, 1, candidate);
      assertThat(candidate[0] ? run.find(hash, id, 0) : null)
          .isEqualTo(i < IDS ? new KnownId(i + 1, 0) : null);
    }
  }
}
