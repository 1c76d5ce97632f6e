package org.tallyring.shardserver.engine.deduplication;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.common.collect.Iterables;
import com.google.common.collect.Iterators;
import com.google.common.collect.LinkedHashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import com.google.common.collect.Multisets;
import com.google.common.io.ByteArrayDataOutput;
import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.EventIdRunReference;
import org.tallyring.proto.internal.v1.RequestRunReference;
import org.tallyring.proto.internal.v1.SnapshotSessions;
import org.tallyring.shardserver.engine.layer.HistoryReads;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.history.HistoryFiles;

/**
 * Request ids in a history file. Part of the storage format. Thread-safe.
 *
 * <p>The file has blocks of {@link SessionColumns}, sorted by id, and then a {@link RunIndex}. For
 * each block, that has the first id and the offset of the block's end.
 */
final class StoredRequests implements RequestRun.Contents {

  /** About 130 requests without results, in 4 KiB. */
  private static final int BLOCK_BYTES = 8 << 10;

  /** The two halves of an id, and an offset. */
  private static final int WORDS_PER_BLOCK = 3;

  /** Bounds the size of a reference. Any further namespace has less than 2% of a run. */
  private static final int MAX_COUNTED_NAMESPACES = 64;

  private static final Hasher64 HASH = Hashing.xxh3_64();

  private final HistoryFiles files;
  private final RequestRunReference reference;
  final RunIndex index;

  StoredRequests(HistoryFiles files, RequestRunReference reference) {
    if (reference.getBlocks() <= 0 || reference.getRun().getFilterBlocks() <= 0) {
      throw new IllegalArgumentException("the snapshot has an empty run of request ids");
    }
    this.files = files;
    this.reference = reference;
    int indexBytes = reference.getBlocks() * WORDS_PER_BLOCK * Long.BYTES;
    index = new RunIndex(files, reference.getRun(), reference.getBlockBytes(), indexBytes);
  }

  /**
   * Writes a file and finishes it.
   *
   * @param requests at least one, in id order
   * @param newestMillis none of them is later
   */
  static RequestRunReference write(
      Iterator<Session> requests, RunMerge merge, long newestMillis, HistoryFileWriter file) {
    int filterBlocks = RunFilter.blocksFor(merge.maxCount());
    ByteBuffer filter = ByteBuffer.allocate(filterBlocks * RunFilter.BLOCK_BYTES);
    ByteArrayDataOutput index = ByteStreams.newDataOutput();
    SessionColumns columns = new SessionColumns(newestMillis);
    Session next = requests.next();
    Multiset<Long> uids = LinkedHashMultiset.create();
    int blocks = 0;
    for (; next != null; blocks++) {
      index.write(next.id().toByteArray());
      do {
        long hash = hash(next.id());
        RunFilter.add(filter, RunFilter.blockOf(hash, filterBlocks) * RunFilter.BLOCK_BYTES, hash);
        uids.add(next.namespaceUid());
        columns.add(next);
        next = Iterators.getNext(requests, null);
      } while (next != null && columns.bytesWith(next) <= BLOCK_BYTES);
      append(file, columns.take().toByteArray());
      index.writeLong(file.size());
    }
    long blockBytes = file.size();
    append(file, filter.array());
    append(file, index.toByteArray());
    file.finish();
    return RequestRunReference.newBuilder()
        .setRun(
            EventIdRunReference.newBuilder()
                .setFile(file.id())
                .setCount(uids.size())
                .setFilterBlocks(filterBlocks)
                .setLevel(merge.level()))
        .setBlocks(blocks)
        .setBlockBytes(blockBytes)
        .setNewestMillis(newestMillis)
        .putAllCounts(
            Maps.toMap(
                Iterables.limit(
                    Multisets.copyHighestCountFirst(uids).elementSet(), MAX_COUNTED_NAMESPACES),
                uids::count))
        .build();
  }

  private static void append(HistoryFileWriter file, byte[] bytes) {
    file.append(bytes, bytes.length);
  }

  static long hash(ByteString id) {
    return HASH.hashBytesToLong(id.toByteArray());
  }

  RequestRunReference reference() {
    return reference;
  }

  /** The part of the file that corresponds to a namespace's number of requests. */
  long diskBytes(long namespaceUid) {
    long fileBytes = reference.getBlockBytes() + index.region().getLength();
    return fileBytes * reference.getCountsOrDefault(namespaceUid, 0) / count();
  }

  @Override
  public long count() {
    return reference.getRun().getCount();
  }

  @Override
  public long newestMillis() {
    return reference.getNewestMillis();
  }

  private record Search(StoredRequests run, ByteString id) {}

  @Override
  public Optional<Session> find(ByteString id, long hash, HistoryReads reads) {
    return index.rulesOut(hash)
        ? Optional.empty()
        : reads.get(new Search(this, id), () -> read(id, hash), Optional.empty());
  }

  private Optional<Session> read(ByteString id, long hash) {
    ByteBuffer mapped = index.mapped();
    if (!index.mayContain(mapped, hash)) {
      return Optional.empty();
    }
    ByteBuffer wanted = ByteBuffer.wrap(id.toByteArray());
    int low = 0;
    for (int high = reference.getBlocks() - 1; low < high; ) {
      int middle = (low + high + 1) >>> 1;
      if (startsAfter(mapped, middle, wanted)) {
        high = middle - 1;
      } else {
        low = middle;
      }
    }
    return block(mapped, low).stream().filter(request -> request.id().equals(id)).findAny();
  }

  private boolean startsAfter(@Nullable ByteBuffer mapped, int block, ByteBuffer id) {
    int first = block * WORDS_PER_BLOCK;
    int order = Long.compareUnsigned(index.word(mapped, first), id.getLong(0));
    return order == 0
        ? Long.compareUnsigned(index.word(mapped, first + 1), id.getLong(Long.BYTES)) > 0
        : order > 0;
  }

  private List<Session> block(@Nullable ByteBuffer mapped, int block) {
    long start = block == 0 ? 0 : index.word(mapped, block * WORDS_PER_BLOCK - 1);
    long end = index.word(mapped, (block + 1) * WORDS_PER_BLOCK - 1);
    byte[] bytes = files.read(reference.getRun().getFile(), start, (int) (end - start));
    try {
      return SessionColumns.read(SnapshotSessions.parseFrom(bytes), newestMillis());
    } catch (InvalidProtocolBufferException malformed) {
      throw new IllegalArgumentException("a block of request ids cannot be read", malformed);
    }
  }

  @Override
  public Iterator<Session> iterator() {
    ByteBuffer mapped = index.mapped();
    return Iterators.concat(
        IntStream.range(0, reference.getBlocks())
            .mapToObj(block -> block(mapped, block).iterator())
            .iterator());
  }
}
