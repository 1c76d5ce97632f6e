package org.tallyring.shardserver.journal.ledger;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.primitives.Ints;
import com.google.common.util.concurrent.Striped;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.EOFException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.apache.bookkeeper.client.api.ReadHandle;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.HistoryFile;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.HistoryCacheSettings;
import org.tallyring.shardserver.journal.HistoryStore;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.cache.BlockCache;
import org.tallyring.shardserver.journal.placement.ZonePlacement;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;

/**
 * History files as ledgers, with one block of the local cache per entry. Thread-safe.
 *
 * <p>Reads use a second BookKeeper client, which connects by the first cache miss. Apply can run on
 * a callback thread of the journal's client, and would wait for itself if it read through that one.
 */
final class LedgerHistory implements HistoryStore, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(LedgerHistory.class);

  private static final int BLOCK_BYTES = BlockCache.BLOCK_BYTES;
  private static final int BLOCKS_PER_FETCH = 16;
  private static final int OPEN_LEDGERS = 4_096;
  private static final int READ_THREADS = 16;

  /** A filter is on the heap until it is mapped. */
  private static final int MAX_LOADING_BYTES =
      Ints.saturatedCast(Runtime.getRuntime().maxMemory() / 32);

  private final JournalSettings settings;
  private final ZonePlacement journalPlacement;
  private final BlockCache cache;
  private final ExecutorService queries = pool("history-query-");
  private final ExecutorService lookups = pool("history-lookup-");
  private final ExecutorService readers =
      new ThreadPoolExecutor(
          0,
          READ_THREADS,
          1,
          TimeUnit.MINUTES,
          new SynchronousQueue<>(),
          new ThreadFactoryBuilder().setNameFormat("history-read-%d").setDaemon(true).build(),
          new ThreadPoolExecutor.DiscardPolicy());
  private final Semaphore loadingBytes = new Semaphore(MAX_LOADING_BYTES, /* fair= */ true);

  /** Concurrent lookups need the same filters, and only one should fetch each. */
  private final Striped<Lock> loading = Striped.lock(256);

  private final LongAdder fetchedBytes = new LongAdder();
  private final LongAdder readFailures = new LongAdder();
  private final Cache<Long, OpenLedger> handles =
      Caffeine.newBuilder()
          .maximumSize(OPEN_LEDGERS)
          .executor(Runnable::run)
          .<Long, OpenLedger>removalListener((file, handle, cause) -> {
            if (handle != null) {
              var _ = handle.ledger().closeAsync();
            }
          })
          .build();

  /** A handle keeps the number of replicas that its ledger had when it was opened. */
  private record OpenLedger(ReadHandle ledger, int replicas) {

    boolean isOutdated() {
      return ledger.getLedgerMetadata().getWriteQuorumSize() != replicas;
    }
  }

  private record Region(long file, long offset, int length) {}

  /** The mappings in use. An engine shares them with its predecessor, instead of fetching again. */
  private final Cache<Region, ByteBuffer> mappings =
      Caffeine.newBuilder().weakValues().executor(Runnable::run).build();

  private volatile int allowedFormat = StorageFormat.OLDEST_WRITTEN;
  private final AtomicReference<@Nullable ReroutedBookKeeper> client = new AtomicReference<>();
  private volatile boolean closed;

  LedgerHistory(
      JournalSettings settings, ZonePlacement journalPlacement, LongSupplier bookieReserve) {
    this.settings = settings;
    this.journalPlacement = journalPlacement;
    HistoryCacheSettings local = settings.historyCache();
    this.cache =
        new BlockCache(BlockCache.Disk.in(local.directory(), bookieReserve), local.maxBytes());
  }

  private static ExecutorService pool(String name) {
    return Executors.newFixedThreadPool(
        Math.max(2, Runtime.getRuntime().availableProcessors()),
        new ThreadFactoryBuilder().setNameFormat(name + "%d").setDaemon(true).build());
  }

  /** See {@link org.tallyring.shardserver.journal.RangeJournals#allowFormat}. */
  void allowFormat(int format) {
    allowedFormat = format;
  }

  int allowedFormat() {
    return allowedFormat;
  }

  @Override
  public Executor queries() {
    return queries;
  }

  @Override
  public Executor lookups() {
    return lookups;
  }

  @Override
  public <T> void readEach(List<T> items, Consumer<T> read) {
    ConcurrentReads.run(items, read, readers);
  }

  @Override
  public byte[] read(long file, long offset, int length) {
    return read(file, offset, length, /* cacheBlocks= */ true);
  }

  private byte[] read(long file, long offset, int length, boolean cacheBlocks) {
    byte[] bytes = new byte[length];
    long lastBlock = (offset + length - 1) / BLOCK_BYTES;
    Deque<byte[]> fetched = new ArrayDeque<>();
    for (int done = 0; done < length; ) {
      long block = (offset + done) / BLOCK_BYTES;
      int start = (int) ((offset + done) % BLOCK_BYTES);
      int part = Math.min(length - done, BLOCK_BYTES - start);
      if (!fetched.isEmpty() || !cache.read(file, block, start, bytes, done, part)) {
        if (fetched.isEmpty()) {
          fetched.addAll(fetch(file, block, Math.min(lastBlock, block + BLOCKS_PER_FETCH - 1)));
        }
        byte[] entry = fetched.remove();
        if (start + part > entry.length) {
          throw failed(file, new EOFException("block " + block + " is too short"));
        }
        if (cacheBlocks) {
          cache.put(file, block, entry);
        }
        System.arraycopy(entry, start, bytes, done, part);
      }
      done += part;
    }
    return bytes;
  }

  @Override
  public ByteBuffer map(long file, long offset, int length) {
    Region region = new Region(file, offset, length);
    Lock lock = loading.get(region);
    lock.lock();
    try {
      ByteBuffer buffer = mappings.getIfPresent(region);
      return buffer == null ? load(region) : buffer;
    } finally {
      lock.unlock();
    }
  }

  private ByteBuffer load(Region region) {
    int bytes = Math.min(region.length, MAX_LOADING_BYTES);
    loadingBytes.acquireUninterruptibly(bytes);
    try {
      ByteBuffer buffer =
          cache.map(read(region.file, region.offset, region.length, /* cacheBlocks= */ false));
      if (buffer.isDirect()) {
        mappings.put(region, buffer);
      }
      return buffer;
    } finally {
      loadingBytes.release(bytes);
    }
  }

  @Override
  public void check(long file) {
    copy(file, block -> {});
  }

  @Override
  public void check(long file, long offset, long length) {
    if (offset + length > withLedger(file, ReadHandle::getLength)) {
      throw failed(file, new EOFException("it is too short"));
    }
    long last = (offset + length - 1) / BLOCK_BYTES;
    for (long block = offset / BLOCK_BYTES; block <= last; block += BLOCKS_PER_FETCH) {
      fetch(file, block, Math.min(last, block + BLOCKS_PER_FETCH - 1));
    }
  }

  @Override
  public HistoryFile describe(long file) {
    try {
      return FileIdentity.of(client().getLedgerManager(), file);
    } catch (RuntimeException e) {
      throw failed(file, Errors.unwrap(e));
    }
  }

  @Override
  public void copy(long file, Consumer<byte[]> blocks) {
    long last = withLedger(file, ReadHandle::getLastAddConfirmed);
    for (long block = 0; block <= last; block += BLOCKS_PER_FETCH) {
      fetch(file, block, Math.min(last, block + BLOCKS_PER_FETCH - 1)).forEach(blocks);
    }
  }

  private List<byte[]> fetch(long file, long first, long last) {
    List<byte[]> entries = withLedger(file, ledger -> BlockingLedger.read(ledger, first, last));
    entries.forEach(entry -> fetchedBytes.add(entry.length));
    return entries;
  }

  private <T> T withLedger(long file, Function<ReadHandle, T> action) {
    try {
      OpenLedger open = handles.get(file, this::open);
      if (open.isOutdated()) {
        handles.asMap().remove(file, open);
        open = handles.get(file, this::open);
      }
      return action.apply(open.ledger());
    } catch (RuntimeException e) {
      // The handle may point to replicas that have since moved.
      handles.invalidate(file);
      throw failed(file, Errors.unwrap(e));
    }
  }

  private OpenLedger open(long file) {
    ReadHandle ledger = BlockingLedger.await(new Ledgers(client(), settings.cluster()).read(file));
    return new OpenLedger(ledger, ledger.getLedgerMetadata().getWriteQuorumSize());
  }

  private HistoryException failed(long file, Throwable cause) {
    readFailures.increment();
    return HistoryException.unreadable(file, cause);
  }

  void connectInBackground() {
    queries.execute(() -> {
      try {
        BookKeeperClient.openConnections(client());
      } catch (IllegalStateException e) {
        log.debug("Cannot connect yet; the first cache miss retries", e);
      }
    });
  }

  private synchronized ReroutedBookKeeper client() {
    ReroutedBookKeeper connected = client.get();
    if (connected == null && !closed) {
      connected = BookKeeperClient.connect(settings);
      // Only the client that writes detects unresponsive bookies.
      ((ZonePlacement) connected.placement()).avoid(journalPlacement::avoids);
      client.set(connected);
    }
    if (connected == null || closed) {
      closeClient();
      throw new IllegalStateException("the shard is stopping");
    }
    return connected;
  }

  /** Writes a new ledger as a history file, and caches its blocks. */
  HistoryFileWriter writer(WriteHandle ledger) {
    return new Writer(new BlockingLedger(ledger));
  }

  @Override
  public void evict(Set<Long> files) {
    handles.invalidateAll(files);
    cache.evict(files);
  }

  void register(MeterRegistry registry) {
    Gauge.builder("tallyring.history.cache.bytes", cache, BlockCache::bytes)
        .description("Disk space used by the local cache of history files")
        .register(registry);
    FunctionCounter.builder("tallyring.history.cache.failures", cache, BlockCache::failures)
        .description("Failed writes and corrupt reads of the local cache of history files")
        .register(registry);
    FunctionCounter.builder("tallyring.history.fetched.bytes", fetchedBytes, LongAdder::sum)
        .description("Bytes of history files read from the bookies")
        .register(registry);
    FunctionCounter.builder("tallyring.history.read.failures", readFailures, LongAdder::sum)
        .description("Failed reads of history files from the bookies")
        .register(registry);
  }

  /**
   * Does not wait for a thread that is connecting. That thread closes the client if it gets one.
   */
  @Override
  public void close() {
    closed = true;
    queries.shutdownNow();
    lookups.shutdownNow();
    readers.shutdownNow();
    cache.close();
    closeClient();
  }

  private void closeClient() {
    ReroutedBookKeeper connected = client.getAndSet(null);
    try {
      if (connected != null) {
        connected.close();
      }
    } catch (BKException e) {
      log.info("The client that reads history files did not close cleanly: {}", e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private final class Writer implements HistoryFileWriter {

    private final BlockingLedger ledger;
    private final ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
    private long size;

    Writer(BlockingLedger ledger) {
      this.ledger = ledger;
    }

    @Override
    public long id() {
      return ledger.id();
    }

    @Override
    public long size() {
      return size;
    }

    @Override
    public void append(byte[] bytes, int length) {
      for (int done = 0; done < length; ) {
        int part = Math.min(length - done, block.remaining());
        block.put(bytes, done, part);
        done += part;
        size += part;
        if (!block.hasRemaining()) {
          appendBlock();
        }
      }
    }

    @Override
    public void finish() {
      if (block.position() > 0) {
        appendBlock();
      }
      write(ledger::close);
    }

    private void appendBlock() {
      byte[] entry = Arrays.copyOf(block.array(), block.position());
      block.clear();
      cache.put(id(), (size - 1) / BLOCK_BYTES, entry);
      write(() -> ledger.append(entry));
    }

    private void write(Runnable step) {
      try {
        step.run();
      } catch (CompletionException e) {
        throw new HistoryException("history file " + id() + " cannot be written", Errors.unwrap(e));
      }
    }
  }
}
