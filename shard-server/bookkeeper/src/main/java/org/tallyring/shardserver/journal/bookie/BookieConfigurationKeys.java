package org.tallyring.shardserver.journal.bookie;

import java.net.InetSocketAddress;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.journal.placement.BookieZone;
import org.tallyring.shardserver.journal.placement.ZonePlacement;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;

/**
 * Configures BookKeeper for a small bookie: about 35 threads, tens of megabytes of memory, and disk
 * space reclaimed within minutes of a ledger's deletion.
 */
final class BookieConfigurationKeys {

  private static final long MIB = 1L << 20;

  private BookieConfigurationKeys() {}

  static ServerConfiguration of(BookieSettings settings) {
    ServerConfiguration conf = new ServerConfiguration();
    identity(conf, settings);
    transport(conf, settings);
    durability(conf);
    disk(conf, DiskSpace.of(settings.directory(), Long.MAX_VALUE, settings.reserveBytes()));
    threads(conf, settings);
    conf.setHttpServerEnabled(false);
    conf.setStatisticsEnabled(false);
    // ReplicaRecovery runs auto-recovery, if it is enabled.
    conf.setAutoRecoveryDaemonEnabled(false);
    // Restarting or upgrading a bookie must not trigger re-replication.
    conf.setProperty("lostBookieRecoveryDelay", 60);
    conf.setProperty("ensemblePlacementPolicy", ZonePlacement.class.getName());
    BookieZone.configure(conf, settings.zone());
    conf.setProperty(BookieSettings.SHARD_PROPERTY, settings.shardId());
    BookKeeperClient.configureConnections(conf);
    return conf;
  }

  private static void identity(ServerConfiguration conf, BookieSettings settings) {
    conf.setMetadataServiceUri(BookKeeperClient.metadataUri(settings.zooKeeper()));
    conf.setZkTimeout((int) settings.zooKeeperSessionTimeout().toMillis());

    conf.setBookieId(settings.id());
    conf.setJournalDirName(settings.directory().resolve("journal").toString());
    conf.setLedgerDirNames(new String[] {settings.directory().resolve("ledgers").toString()});
    conf.setAllowMultipleDirsUnderSameDiskPartition(true);
  }

  private static void transport(ServerConfiguration conf, BookieSettings settings) {
    InetSocketAddress listen = settings.listen().orElse(null);
    conf.setAllowLoopback(true);
    // Naming an interface makes the bookie listen on the advertised address only, not on all.
    // BookKeeper has no other bind address, so BookieRegistration advertises the host instead.
    conf.setListeningInterface("lo");
    conf.setAdvertisedAddress(listen == null ? "127.0.0.1" : listen.getHostString());
    if (listen == null) {
      conf.setEnableLocalTransport(true);
      conf.setDisableServerSocketBind(true);
    } else {
      conf.setAllowEphemeralPorts(true);
      conf.setBookiePort(listen.getPort());
    }
  }

  /** An acknowledged entry is on stable storage. One fsync covers all ranges that wait for it. */
  private static void durability(ServerConfiguration conf) {
    conf.setJournalSyncData(true);
    conf.setJournalWriteData(true);
    conf.setJournalAdaptiveGroupWrites(true);
    conf.setJournalMaxGroupWaitMSec(1);
    // Flush immediately when the disk is idle, or a lone increment would wait up to 1 ms. Entries
    // that arrive during a flush form the next group, so groups grow with the load.
    conf.setJournalFlushWhenQueueEmpty(true);
  }

  private static void disk(ServerConfiguration conf, DiskSpace disk) {
    // Space is freed by whole files, and compacting one needs room, so they must be small compared
    // with the reserve. The automatic one grows with the data, so this is its largest value.
    long fileMib = Math.max(4, disk.reserveBytes() / 8 / MIB);
    conf.setMaxJournalSizeMB(Math.min(128, fileMib));
    conf.setProperty("journalPreAllocSizeMB", 8);
    conf.setMaxBackupJournals(0);
    // The page cache drops these files when they are deleted. Evicting them sooner needs a native
    // call, which fails with a warning on some systems.
    conf.setJournalRemovePagesFromCache(false);
    conf.setJournalMaxMemorySizeMb(32);
    // Needs no native library, unlike the RocksDB storage.
    conf.setLedgerStorageClass(GuardedLedgerStorage.class.getName());
    // Less than half of the smallest G1 region (1 MiB). The default 4 MiB chunk is a humongous
    // allocation, which is rounded up to whole regions and can itself trigger a collection.
    conf.setProperty("skipListArenaChunkSize", 256 << 10);
    // Every stop-the-world collection copies the memtable, so keep it small. The limit is per
    // table, and a second table can be flushing.
    conf.setSkipListSizeLimit((int) (4 * MIB));
    // 16 MiB of index pages; the default allows a third of the heap.
    conf.setPageSize(8 << 10);
    conf.setPageLimit(2_048);
    // With the default of 512 bytes, one block of a history file takes 128 system calls.
    conf.setReadBufferBytes(16 << 10);
    conf.setEntryLogSizeLimit(Math.min(64, fileMib) * MIB);
    conf.setEntryLogFilePreAllocationEnabled(false);
    conf.setGcWaitTime(60_000);
    // GuardedLedgerManagerFactory depends on it.
    conf.setVerifyMetadataOnGc(true);
    conf.setMinorCompactionInterval(120);
    conf.setMajorCompactionInterval(600);
    // DiskGuard decides when the bookie is read-only, so BookKeeper's percentages must not apply.
    float never = Math.nextDown(1f);
    conf.setDiskUsageWarnThreshold(never);
    conf.setDiskUsageThreshold(never);
    conf.setDiskLowWaterMarkUsageThreshold(never);
    // By default compaction stops on a full disk, when it is needed most.
    conf.setIsForceGCAllowWhenNoSpace(true);
    conf.setMinUsableSizeForIndexFileCreation(DiskSpace.FLOOR_BYTES);
    conf.setMinUsableSizeForEntryLogCreation(DiskSpace.FLOOR_BYTES);
    conf.setMinUsableSizeForHighPriorityWrites(DiskSpace.FLOOR_BYTES);
  }

  private static void threads(ServerConfiguration conf, BookieSettings settings) {
    conf.setServerNumIOThreads(BookKeeperClient.ioThreads());
    // Queuing a small entry for the journal costs less than waking a worker. A standalone sends
    // only large ones through the transport.
    conf.setNumAddWorkerThreads(settings.listen().isPresent() ? 0 : 1);
    conf.setNumReadWorkerThreads(2);
    conf.setNumHighPriorityWorkerThreads(1);
    conf.setNumLongPollWorkerThreads(1);
    conf.setNumJournalCallbackThreads(1);
  }
}
