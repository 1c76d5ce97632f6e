package org.tallyring.test.cluster;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.tallyring.shardserver.coordination.InMemoryCluster;
import org.tallyring.shardserver.journal.inmemory.InMemoryArchive;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;

/**
 * Starts a cluster on a port, again and again: what one has counted and knows of its producers, the
 * next one finds. What goes in and comes out are types of Java, the only ones that the tests' class
 * loader and this one have in common.
 */
public final class ClusterStart implements IntFunction<AutoCloseable> {

  private final InMemoryCluster coordination = new InMemoryCluster();
  private final InMemoryJournals journals =
      new InMemoryJournals(coordination.ranges(), acknowledging());
  private final InMemoryArchive snapshots = new InMemoryArchive();

  @Override
  public AutoCloseable apply(int port) {
    return MemoryCluster.start(port, coordination, journals, snapshots);
  }

  /** One thread, since acknowledgements have an order; it ends by itself when it has none. */
  private static ThreadPoolExecutor acknowledging() {
    ThreadPoolExecutor thread =
        new ThreadPoolExecutor(
            1,
            1,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> {
              Thread created = new Thread(task, "journal-in-memory");
              created.setDaemon(true);
              return created;
            });
    thread.allowCoreThreadTimeOut(true);
    return thread;
  }
}
