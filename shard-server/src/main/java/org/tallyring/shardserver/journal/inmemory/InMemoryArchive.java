package org.tallyring.shardserver.journal.inmemory;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.SnapshotArchive;

/** Parts of named snapshots in memory. Thread-safe. */
public final class InMemoryArchive implements SnapshotArchive {

  private final Map<Long, List<byte[]>> parts = new ConcurrentHashMap<>();
  private final AtomicLong lastId = new AtomicLong();

  /** How many parts are stored. */
  public int size() {
    return parts.size();
  }

  /** Overwrites the chunks of a stored part. */
  public void replace(SnapshotReference reference, List<byte[]> chunks) {
    parts.put(reference.getLedgerId(), chunks);
  }

  @Override
  public PartWriter create(int rangeId, long epoch) {
    long id = lastId.incrementAndGet();
    List<byte[]> chunks = new ArrayList<>();
    parts.put(id, chunks);
    return new PartWriter() {
      @Override
      public long ledgerId() {
        return id;
      }

      @Override
      public void append(byte[] chunk) {
        chunks.add(chunk);
      }

      @Override
      public SnapshotReference finish(Position upTo) {
        return SnapshotReference.newBuilder()
            .setLedgerId(id)
            .setSegment(upTo.segment())
            .setEntry(upTo.entry())
            .setByteSize(chunks.stream().mapToLong(chunk -> chunk.length).sum())
            .build();
      }

      @Override
      public void abandon() {
        parts.remove(id);
      }
    };
  }

  @Override
  public void read(SnapshotReference reference, Consumer<byte[]> chunks) {
    List<byte[]> stored = parts.get(reference.getLedgerId());
    if (stored == null) {
      throw new IllegalStateException("no such part");
    }
    stored.forEach(chunks);
  }

  @Override
  public CompletableFuture<Void> delete(long ledgerId) {
    parts.remove(ledgerId);
    return CompletableFuture.completedFuture(null);
  }
}
