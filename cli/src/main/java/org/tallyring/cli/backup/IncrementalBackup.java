package org.tallyring.cli.backup;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.output.Console;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.terminal.TaskProgress;
import org.tallyring.proto.internal.v1.BackedUpFile;
import org.tallyring.proto.internal.v1.BackedUpNamespace;
import org.tallyring.proto.internal.v1.BackedUpRange;
import org.tallyring.proto.internal.v1.BackupBlock;
import org.tallyring.proto.internal.v1.BackupManifest;
import org.tallyring.proto.internal.v1.WebhookSecrets;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.BackUpRangeRequest;
import org.tallyring.proto.v1.BackUpRangeResponse;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.HistoryFile;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.shardserver.history.StorageFormat;

/**
 * Copies namespaces from the range owners to a repository. It skips the history files that the
 * cluster's newest backup has, because those never change. Not thread-safe.
 */
final class IncrementalBackup {

  /** How long a range may be unavailable, as during a failover. */
  private static final Duration RETRY_LIMIT = Duration.ofMinutes(2);

  private static final Duration RETRY_DELAY = Duration.ofMillis(500);

  private final ServerConnection connection;
  private final BlockStore blocks;
  private final Console console;
  private final int rangeCount;
  private final BackupManifest.Builder manifest;

  /** The files whose blocks are in the repository, by range. */
  private final Table<Integer, HistoryFile, BackedUpFile> known = HashBasedTable.create();

  /** Those that this backup refers to, by id. */
  private final Map<Long, BackedUpFile> used = new TreeMap<>();

  IncrementalBackup(
      ServerConnection connection, BackupRepository repository, Instant started, Console console)
      throws IOException {
    this.connection = connection;
    this.blocks = repository.blocks();
    this.console = console;
    Topology topology =
        connection
            .call(
                TopologyServiceGrpc.newBlockingStub(connection.channel()),
                stub -> stub.getTopology(GetTopologyRequest.getDefaultInstance()))
            .getTopology();
    rangeCount = topology.getRangeCount();
    manifest =
        BackupManifest.newBuilder()
            .setFormat(BackupRepository.FORMAT)
            .setStorageFormat(StorageFormat.LATEST)
            .setClusterId(topology.getClusterId())
            .setStartedAtMillis(started.toEpochMilli());
    List<String> own = repository.idsByCluster(console::note).get(topology.getClusterId());
    if (own != null) {
      for (BackedUpFile file : repository.read(own.get(own.size() - 1)).getFilesList()) {
        // A shard that is not upgraded yet sends the token 0 for every file.
        if (file.getFile().getToken() != 0
            && file.getBlocksList().stream().allMatch(blocks::contains)) {
          known.put(file.getRangeId(), file.getFile(), file);
        }
      }
    }
  }

  /** Backs up a namespace. */
  void add(NamespaceDefinition definition, List<WebhookSecrets> secrets) throws IOException {
    BackedUpNamespace.Builder namespace =
        BackedUpNamespace.newBuilder().setDefinition(definition).addAllWebhooks(secrets);
    try (TaskProgress progress =
        TaskProgress.of("backup", "ranges", console.terminal().err(), System.err)) {
      for (int rangeId = 0; rangeId < rangeCount; rangeId++) {
        progress.at(rangeId, rangeCount);
        namespace.addRanges(copyWithRetries(definition, rangeId));
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    manifest.addNamespaces(namespace);
  }

  /** The manifest of the namespaces added so far. */
  BackupManifest manifest() {
    return manifest.clone().addAllFiles(used.values()).build();
  }

  private BackedUpRange copyWithRetries(NamespaceDefinition definition, int rangeId) {
    long deadlineNanos = 0;
    for (boolean first = true; ; first = false) {
      try {
        return copy(definition, rangeId);
      } catch (ConnectorException e) {
        deadlineNanos = first ? System.nanoTime() + RETRY_LIMIT.toNanos() : deadlineNanos;
        boolean unreachable =
            !(e.getCause() instanceof StatusRuntimeException) && !e.isInvalidArgument() && !first;
        if ((!unreachable && Status.fromThrowable(e).getCode() != Status.Code.UNAVAILABLE)
            || System.nanoTime() - deadlineNanos >= 0
            || Thread.currentThread().isInterrupted()) {
          throw e;
        }
        if (first) {
          console.note(e.getMessage() + "; retrying");
        }
        LockSupport.parkNanos(RETRY_DELAY.toNanos());
      }
    }
  }

  private BackedUpRange copy(NamespaceDefinition definition, int rangeId) {
    BackUpRangeRequest.Builder request =
        BackUpRangeRequest.newBuilder()
            .setRangeId(rangeId)
            .setNamespace(definition.getName())
            .setNamespaceUid(definition.getUid())
            .setRevision(definition.getRevision());
    request.addAllKnownFiles(known.row(rangeId).keySet());
    Download download = new Download(rangeId);
    connection.read(
        () -> AdminServiceGrpc.newBlockingStub(connection.channel()).backUpRange(request.build()),
        download::accept);
    download.endPart();
    download.files.forEach(file -> used.put(file.getFile().getId(), file));
    return download.range.build();
  }

  /** Cuts the state and the files of one response stream into blocks. */
  private final class Download {

    private final int rangeId;
    private final BackedUpRange.Builder range = BackedUpRange.newBuilder();
    private final List<BackedUpFile> files = new ArrayList<>();
    private final ByteString.Output buffer = ByteString.newOutput();
    private final List<BackupBlock> stored = new ArrayList<>();

    /** The file being received; null during the state. */
    private @Nullable HistoryFile file;

    Download(int rangeId) {
      this.rangeId = rangeId;
    }

    void accept(BackUpRangeResponse response) {
      switch (response.getContentCase()) {
        case KEYS -> range.setKeys(response.getKeys());
        case STATE -> append(response.getState());
        case FILE -> {
          endPart();
          file = response.getFile();
        }
        case FILE_DATA -> append(response.getFileData());
        case CONTENT_NOT_SET ->
            throw CliException.usage("the server is of a later release. Back up with that release");
      }
    }

    /** Does not split a message, so that a block of the state has whole pieces. */
    private void append(ByteString bytes) {
      buffer.write(bytes.toByteArray(), 0, bytes.size());
      if (buffer.size() >= BlockStore.BLOCK_BYTES) {
        endBlock();
      }
    }

    private void endBlock() {
      try {
        stored.add(blocks.put(buffer.toByteString().toByteArray()));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      buffer.reset();
    }

    void endPart() {
      if (buffer.size() > 0) {
        endBlock();
      }
      HistoryFile ended = file;
      if (ended == null) {
        range.addAllState(stored);
      } else {
        BackedUpFile skipped = stored.isEmpty() ? known.get(rangeId, ended) : null;
        files.add(skipped == null ? received(ended) : skipped);
        range.addFileIds(ended.getId());
      }
      stored.clear();
    }

    private BackedUpFile received(HistoryFile ended) {
      if (stored.stream().mapToLong(BackupBlock::getBytes).sum() != ended.getBytes()) {
        throw CliException.failed(
            "history file %d of range %d is incomplete. Run `tally verify`"
                .formatted(ended.getId(), rangeId));
      }
      BackedUpFile complete =
          BackedUpFile.newBuilder().setFile(ended).setRangeId(rangeId).addAllBlocks(stored).build();
      known.put(rangeId, ended, complete);
      return complete;
    }
  }
}
