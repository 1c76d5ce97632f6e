package org.tallyring.cli.backup;

import com.google.common.base.Throwables;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.snapshot.SnapshotClient;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.terminal.TaskProgress;
import org.tallyring.proto.internal.v1.BackedUpNamespace;
import org.tallyring.proto.internal.v1.BackupBlock;
import org.tallyring.proto.internal.v1.BackupManifest;
import org.tallyring.proto.internal.v1.PortableBlock;
import org.tallyring.proto.internal.v1.PortableChunk;
import org.tallyring.proto.internal.v1.PortableHeader;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.HistoryFiles;

/**
 * Reads one incremental backup. A restore needs portable snapshots, so this loads each range's
 * state into an engine, and captures the namespace as the range's owner would have.
 */
final class StoredBackup {

  /** That of the chunks of named snapshots. */
  private static final int CHUNK_BYTES = 256 << 10;

  private final BlockStore blocks;
  private final BackupManifest manifest;
  private final HistoryFiles history;
  private final ByteString digest;

  StoredBackup(BlockStore blocks, BackupManifest manifest) {
    this.blocks = blocks;
    this.manifest = manifest;
    history = new BackedUpHistory(blocks, manifest);
    digest = BlockStore.sha256(manifest.toByteArray());
  }

  /**
   * Verifies the blocks of some namespaces, and returns those.
   *
   * @param selected empty for all namespaces
   */
  List<SavedNamespace> verify(List<String> selected, Console console) throws IOException {
    Set<String> names =
        SavedNamespace.select(
            manifest.getNamespacesList().stream()
                .map(each -> each.getDefinition().getName())
                .toList(),
            selected);
    List<BackedUpNamespace> namespaces =
        manifest.getNamespacesList().stream()
            .filter(each -> names.contains(each.getDefinition().getName()))
            .toList();
    List<BackupBlock> needed = BackupRepository.blocksOf(manifest, namespaces).toList();
    try (TaskProgress progress =
        TaskProgress.of("check", "blocks", console.terminal().err(), System.err)) {
      for (int i = 0; i < needed.size(); i++) {
        progress.at(i, needed.size());
        blocks.get(needed.get(i));
      }
    }
    return namespaces.stream()
        .map(
            each ->
                new SavedNamespace(
                    each.getDefinition(),
                    each.getWebhooksList(),
                    snapshots -> upload(each, snapshots)))
        .toList();
  }

  private String upload(BackedUpNamespace namespace, SnapshotClient snapshots) {
    // An upload of this name is reused, so the name must depend on the history files too.
    ByteString content = digest.concat(namespace.getDefinition().getNameBytes());
    String name =
        "file-"
            + HexFormat.of()
                .formatHex(
                    BlockStore.sha256(content.toByteArray())
                        .substring(0, Long.BYTES)
                        .toByteArray());
    try {
      snapshots.upload(
          name,
          upload -> {
            upload.send(header(namespace, name).toByteString());
            for (int rangeId = 0; rangeId < namespace.getRangesCount(); rangeId++) {
              upload.progress(rangeId, namespace.getRangesCount());
              sendRange(namespace, rangeId, upload::send);
            }
          });
    } catch (IOException | HistoryException e) {
      throw CliException.failed(
          "cannot read the backup: " + Throwables.getRootCause(e).getMessage(), e);
    } catch (OutOfMemoryError e) {
      throw CliException.failed(
          "one range of it does not fit into the heap; set TALLY_HEAP to that of a shard", e);
    }
    return name;
  }

  private PortableBlock header(BackedUpNamespace namespace, String name) {
    PortableHeader.Builder header =
        PortableHeader.newBuilder()
            .setFormat(1)
            .setName(name)
            .setNamespace(namespace.getDefinition())
            .setCreatedAtMillis(manifest.getStartedAtMillis());
    namespace.getRangesList().forEach(range -> header.addPartKeys(range.getKeys()));
    return PortableBlock.newBuilder().setHeader(header).build();
  }

  private void sendRange(BackedUpNamespace namespace, int rangeId, Consumer<ByteString> send)
      throws IOException {
    List<byte[]> chunks = new ArrayList<>();
    for (BackupBlock block : namespace.getRanges(rangeId).getStateList()) {
      chunks.add(blocks.get(block));
    }
    if (chunks.isEmpty()) {
      return;
    }
    RangeEngine engine = RangeEngine.restore(rangeId, chunks, history);
    chunks.clear();
    Objects.requireNonNull(
            engine.snapshots().captureNamespace(namespace.getDefinition().getUid(), CHUNK_BYTES))
        .write(
            chunk ->
                send.accept(
                    PortableBlock.newBuilder()
                        .setChunk(
                            PortableChunk.newBuilder()
                                .setPart(rangeId)
                                .setPieces(ByteString.copyFrom(chunk)))
                        .build()
                        .toByteString()));
  }
}
