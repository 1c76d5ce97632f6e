package org.tallyring.cli.backup;

import com.google.common.base.Throwables;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.TaskProgress;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.snapshot.SnapshotClient;
import org.tallyring.proto.internal.v1.BackedUpNamespace;
import org.tallyring.proto.internal.v1.BackedUpRange;
import org.tallyring.proto.internal.v1.BackupBlock;
import org.tallyring.proto.internal.v1.BackupManifest;
import org.tallyring.proto.internal.v1.InlineNamespace;
import org.tallyring.proto.internal.v1.PortableBlock;
import org.tallyring.proto.internal.v1.PortableChunk;
import org.tallyring.proto.internal.v1.PortableHeader;
import org.tallyring.proto.namespace.Lineage;
import org.tallyring.proto.v1.JournalCut;
import org.tallyring.proto.v1.RestoreSnapshotRequest;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.shardserver.history.HistoryException;

/**
 * Reads one incremental backup. A small namespace is sent as it is stored. Any other restore needs
 * a portable snapshot, so this loads each range's state into an engine, and captures the namespace
 * as the range's owner would have. Thread-safe.
 */
final class StoredBackup {

  /** That of the chunks of named snapshots. */
  private static final int CHUNK_BYTES = 256 << 10;

  // An inline namespace must fit in a gRPC message, and each of its states in a journal entry.
  private static final int MAX_INLINE_BYTES = 3 << 20;
  private static final int MAX_INLINE_STATE_BYTES = 2 * CHUNK_BYTES;

  private final BlockStore blocks;
  private final BackupManifest manifest;
  private final BackedUpHistory history;
  private final ByteString digest;

  StoredBackup(BlockStore blocks, BackupManifest manifest) {
    this.blocks = blocks;
    this.manifest = manifest;
    history = new BackedUpHistory(blocks, manifest);
    digest = BlockStore.sha256(manifest.toByteArray());
  }

  /** The same backup without webhooks. Its uploads have other names, because its digest differs. */
  StoredBackup withoutWebhooks() {
    BackupManifest.Builder edited = manifest.toBuilder();
    edited.getNamespacesBuilderList().forEach(each -> each.getDefinitionBuilder().clearWebhooks());
    return new StoredBackup(blocks, edited.build());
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
    try (TaskProgress progress = console.progress("check", "blocks")) {
      Workers.forEach(
          needed.size(), i -> progress.at(i, needed.size()), i -> blocks.get(needed.get(i)));
    }
    return namespaces.stream()
        .map(each ->
            new SavedNamespace(
                each.getDefinition(),
                manifest.getClusterId(),
                each.getWebhooksList(),
                bytesOf(each),
                () -> inline(each),
                snapshots -> upload(each, snapshots)))
        .toList();
  }

  private long bytesOf(BackedUpNamespace namespace) {
    return namespace.getRangesList().stream()
        .mapToLong(range ->
            stateBytesOf(range) + range.getFileIdsList().stream().mapToLong(history::bytesOf).sum())
        .sum();
  }

  private static long stateBytesOf(BackedUpRange range) {
    return range.getSmallStateBytes()
        + range.getStateList().stream().mapToLong(BackupBlock::getBytes).sum();
  }

  private Optional<RestoreSnapshotRequest> inline(BackedUpNamespace namespace) {
    int maxStateBytes = MAX_INLINE_STATE_BYTES - namespace.getDefinition().getSerializedSize();
    if (bytesOf(namespace) > MAX_INLINE_BYTES
        || namespace.getRangesList().stream()
            .anyMatch(
                range -> range.getFileIdsCount() > 0 || stateBytesOf(range) > maxStateBytes)) {
      return Optional.empty();
    }
    InlineNamespace.Builder content =
        InlineNamespace.newBuilder()
            .setDefinition(namespace.getDefinition())
            .setCut(cutOf(namespace))
            .setKeys(BackupRepository.keysOf(namespace));
    try {
      ByteBuffer small = smallStates(namespace);
      for (BackedUpRange range : namespace.getRangesList()) {
        ByteString state =
            ByteString.copyFrom(
                Lists.transform(chunksOf(range, small), UnsafeByteOperations::unsafeWrap));
        SavedRange parsed = state.isEmpty() ? null : SavedRange.parse(state);
        if (parsed != null && !Feature.EVICTION.isIn(parsed.head().getFormat())) {
          return Optional.empty();
        }
        content.addStates(
            parsed == null ? state : parsed.withAbsoluteSum(manifest.getAbsoluteSum()));
      }
    } catch (IOException e) {
      throw unreadable(e);
    }
    return Optional.of(
        RestoreSnapshotRequest.newBuilder()
            .setName(snapshotName(namespace) + "-inline")
            .setContent(content.build().toByteString())
            .build());
  }

  private JournalCut cutOf(BackedUpNamespace namespace) {
    return Lineage.cut(
        manifest.getClusterId(),
        Lists.transform(namespace.getRangesList(), BackedUpRange::getUpTo));
  }

  private ByteBuffer smallStates(BackedUpNamespace namespace) throws IOException {
    return ByteBuffer.wrap(
        namespace.hasSmallStates() ? blocks.get(namespace.getSmallStates()) : new byte[0]);
  }

  /** Reads the state of the next range, and advances {@code smallStates} past it. */
  private List<byte[]> chunksOf(BackedUpRange range, ByteBuffer smallStates) throws IOException {
    List<byte[]> chunks = new ArrayList<>();
    if (range.getSmallStateBytes() > 0) {
      byte[] state = new byte[range.getSmallStateBytes()];
      smallStates.get(state);
      chunks.add(state);
    }
    for (BackupBlock block : range.getStateList()) {
      chunks.add(blocks.get(block));
    }
    return chunks;
  }

  /** An upload of this name is reused, so the name must depend on the history files too. */
  private String snapshotName(BackedUpNamespace namespace) {
    ByteString content = digest.concat(namespace.getDefinition().getNameBytes());
    return "file-"
        + HexFormat.of()
            .formatHex(BlockStore.sha256(content.toByteArray()).toByteArray(), 0, Long.BYTES);
  }

  private static CliException unreadable(Exception e) {
    return CliException.failed(
        "cannot read the backup: " + Throwables.getRootCause(e).getMessage(), e);
  }

  private String upload(BackedUpNamespace namespace, SnapshotClient snapshots) {
    String name = snapshotName(namespace);
    try {
      ByteBuffer small = smallStates(namespace);
      snapshots.upload(
          name,
          upload -> {
            upload.send(header(namespace, name).toByteString());
            for (int rangeId = 0; rangeId < namespace.getRangesCount(); rangeId++) {
              upload.progress(rangeId, namespace.getRangesCount());
              sendRange(
                  namespace, rangeId, chunksOf(namespace.getRanges(rangeId), small), upload::send);
            }
          });
    } catch (IOException | HistoryException e) {
      throw unreadable(e);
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
            .setCut(cutOf(namespace))
            .setCreatedAtMillis(manifest.getStartedAtMillis());
    namespace.getRangesList().forEach(range -> header.addPartKeys(range.getKeys()));
    return PortableBlock.newBuilder().setHeader(header).build();
  }

  private void sendRange(
      BackedUpNamespace namespace, int rangeId, List<byte[]> chunks, Consumer<ByteString> send) {
    if (chunks.isEmpty()) {
      return;
    }
    RangeEngine engine = RangeEngine.restore(rangeId, chunks, history);
    chunks.clear();
    Objects.requireNonNull(
            engine.snapshots().captureNamespace(namespace.getDefinition().getUid(), CHUNK_BYTES))
        .write(chunk ->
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
