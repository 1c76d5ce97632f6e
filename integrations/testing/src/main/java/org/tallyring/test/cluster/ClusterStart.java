package org.tallyring.test.cluster;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.shardserver.journal.inmemory.InMemoryArchive;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;

/**
 * Starts and restarts a cluster on a port. Counts and producer sessions survive restarts. The
 * interface uses only JDK types, because the tests' class loader shares no others with this one.
 */
public final class ClusterStart implements IntFunction<AutoCloseable> {

  private final InMemoryCluster coordination = new InMemoryCluster();
  private final InMemoryJournals journals =
      new InMemoryJournals(coordination.ranges(), newAckExecutor());
  private final InMemoryArchive snapshots = new InMemoryArchive();

  @Override
  public AutoCloseable apply(int port) {
    return MemoryCluster.start(port, coordination, journals, snapshots);
  }

  /** A single thread keeps acknowledgements in order. It exits when idle. */
  private static ThreadPoolExecutor newAckExecutor() {
    ThreadPoolExecutor thread =
        new ThreadPoolExecutor(
            1,
            1,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            new ThreadFactoryBuilder().setNameFormat("journal-in-memory").setDaemon(true).build());
    thread.allowCoreThreadTimeOut(true);
    return thread;
  }
}
