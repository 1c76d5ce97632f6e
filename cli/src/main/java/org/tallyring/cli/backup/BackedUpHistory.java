package org.tallyring.cli.backup;

import com.google.common.base.Throwables;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.tallyring.proto.internal.v1.BackedUpFile;
import org.tallyring.proto.internal.v1.BackupBlock;
import org.tallyring.proto.internal.v1.BackupManifest;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.HistoryFiles;

/** Reads the history files of a backup from its blocks. */
final class BackedUpHistory implements HistoryFiles {

  /** A merge of event id runs reads from a few dozen files at once. */
  private static final int CACHED_BLOCKS = 48;

  private final BlockStore blocks;
  private final Map<Long, BackedUpFile> files = new HashMap<>();
  private final Cache<BackupBlock, byte[]> cache =
      CacheBuilder.newBuilder().concurrencyLevel(1).maximumSize(CACHED_BLOCKS).softValues().build();

  BackedUpHistory(BlockStore blocks, BackupManifest manifest) {
    this.blocks = blocks;
    manifest.getFilesList().forEach(file -> files.put(file.getFile().getId(), file));
  }

  /** The size of a file; 0 if the backup lacks it. */
  long bytesOf(long file) {
    return files.getOrDefault(file, BackedUpFile.getDefaultInstance()).getFile().getBytes();
  }

  @Override
  public synchronized byte[] read(long file, long offset, int length) {
    ByteBuffer result = ByteBuffer.allocate(length);
    long blockOffset = 0;
    for (BackupBlock block :
        files.getOrDefault(file, BackedUpFile.getDefaultInstance()).getBlocksList()) {
      long start = offset + result.position() - blockOffset;
      if (result.hasRemaining() && start < block.getBytes()) {
        result.put(
            content(file, block),
            (int) start,
            (int) Math.min(result.remaining(), block.getBytes() - start));
      }
      blockOffset += block.getBytes();
    }
    if (result.hasRemaining()) {
      throw HistoryException.unreadable(
          file, new DamagedBackupException("the backup lacks a part of history file " + file));
    }
    return result.array();
  }

  private byte[] content(long file, BackupBlock block) {
    try {
      return cache.get(block, () -> blocks.get(block));
    } catch (ExecutionException e) {
      throw HistoryException.unreadable(file, Throwables.getRootCause(e));
    }
  }
}
