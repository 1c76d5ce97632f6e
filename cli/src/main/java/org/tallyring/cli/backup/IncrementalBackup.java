package org.tallyring.cli.backup;

import com.google.common.collect.Lists;
import com.google.common.util.concurrent.AtomicLongMap;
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
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.TaskProgress;
import org.tallyring.cli.output.Console;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.internal.v1.BackedUpFile;
import org.tallyring.proto.internal.v1.BackedUpNamespace;
import org.tallyring.proto.internal.v1.BackupBlock;
import org.tallyring.proto.internal.v1.BackupManifest;
import org.tallyring.proto.internal.v1.WebhookSecrets;
import org.tallyring.proto.v1.BackUpRangeRequest;
import org.tallyring.proto.v1.BackUpRangeResponse;
import org.tallyring.proto.v1.HistoryFile;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Topology;
import org.tallyring.shardserver.history.StorageFormat;

/**
 * Copies namespaces from the range owners to a repository. It skips the history files that the
 * cluster's newest backup has intact, because those never change. The small states of a namespace
 * share a block, and namespaces never do. Not thread-safe.
 */
final class IncrementalBackup {

  /**
   * The namespaces per call. Their small states stay on the heap until all ranges have responded.
   */
  static final int BATCH_SIZE = 32;

  /** How long a range may be unavailable, as during a failover. */
  private static final Duration RETRY_LIMIT = Duration.ofMinutes(2);

  private static final Duration RETRY_DELAY = Duration.ofMillis(500);

  private final ServerConnection connection;
  private final BlockStore blocks;
  private final Console console;
  private final int rangeCount;
  private final BackupManifest.Builder manifest;

  /** The files whose blocks are in the repository, by range. */
  private final Map<Integer, Map<HistoryFile, BackedUpFile>> known = new ConcurrentHashMap<>();

  private final AtomicLongMap<String> addedBytes = AtomicLongMap.create();

  /** Those that this backup refers to, by id. */
  private final Map<Long, BackedUpFile> used = new TreeMap<>();

  IncrementalBackup(
      ServerConnection connection, BackupRepository repository, Instant started, Console console)
      throws IOException {
    this.connection = connection;
    this.blocks = repository.blocks();
    this.console = console;
    Topology topology = connection.topology();
    rangeCount = topology.getRangeCount();
    manifest =
        BackupManifest.newBuilder()
            .setFormat(BackupRepository.FORMAT)
            .setStorageFormat(StorageFormat.OLDEST_WRITTEN)
            .setClusterId(topology.getClusterId())
            .setStartedAtMillis(started.toEpochMilli());
    List<String> own = repository.idsByCluster(console::note).get(topology.getClusterId());
    if (own != null) {
      List<BackedUpFile> files = repository.read(own.get(own.size() - 1)).getFilesList();
      try (TaskProgress progress = console.progress("check", "files")) {
        Workers.forEach(
            files.size(), i -> progress.at(i, files.size()), i -> reuseIfIntact(files.get(i)));
      }
    }
  }

  private void reuseIfIntact(BackedUpFile file) throws IOException {
    // In a backup of a shard before 0.5.0, every file has the token 0.
    if (file.getFile().getToken() == 0) {
      return;
    }
    for (BackupBlock block : file.getBlocksList()) {
      if (!blocks.isReusable(block)) {
        return;
      }
    }
    knownOf(file.getRangeId()).put(file.getFile(), file);
  }

  private Map<HistoryFile, BackedUpFile> knownOf(int rangeId) {
    return known.computeIfAbsent(rangeId, first -> new ConcurrentHashMap<>());
  }

  /** Backs up at most {@link #BATCH_SIZE} namespaces, or none of them if it fails. */
  void add(
      List<NamespaceDefinition> batch, Function<NamespaceDefinition, List<WebhookSecrets>> secrets)
      throws IOException {
    List<RangeCopy> ranges =
        IntStream.range(0, rangeCount).mapToObj(rangeId -> new RangeCopy(rangeId, batch)).toList();
    try (TaskProgress progress = console.progress("backup", "ranges")) {
      AtomicInteger copied = new AtomicInteger();
      Workers.forEach(
          rangeCount,
          started -> {},
          rangeId -> {
            ranges.get(rangeId).run();
            synchronized (progress) {
              progress.at(copied.incrementAndGet(), rangeCount);
            }
          });
    }
    BackedUpNamespace[] namespaces = new BackedUpNamespace[batch.size()];
    Workers.forEach(
        batch.size(),
        started -> {},
        i ->
            namespaces[i] =
                join(batch.get(i), Lists.transform(ranges, range -> range.parts.get(i)))
                    .addAllWebhooks(secrets.apply(batch.get(i)))
                    .build());
    manifest.addAllNamespaces(List.of(namespaces));
    for (RangeCopy range : ranges) {
      for (RangeDownload.Result part : range.parts) {
        part.files().forEach(file -> used.put(file.getFile().getId(), file));
        manifest.setAbsoluteSum(Math.max(manifest.getAbsoluteSum(), part.absoluteSum()));
        manifest.setStorageFormat(Math.max(manifest.getStorageFormat(), part.storageFormat()));
      }
    }
  }

  private BackedUpNamespace.Builder join(
      NamespaceDefinition definition, List<RangeDownload.Result> parts) throws IOException {
    BackedUpNamespace.Builder namespace = BackedUpNamespace.newBuilder().setDefinition(definition);
    parts.forEach(part -> namespace.addRanges(part.range()));
    ByteString small =
        ByteString.copyFrom(Lists.transform(parts, RangeDownload.Result::smallState));
    return small.isEmpty() ? namespace : namespace.setSmallStates(put(definition, small));
  }

  private BackupBlock put(NamespaceDefinition namespace, ByteString content) throws IOException {
    return blocks.put(
        content.toByteArray(), bytes -> addedBytes.addAndGet(namespace.getName(), bytes));
  }

  /** The compressed size of the blocks that this backup has written for a namespace. */
  long addedBytes(String namespace) {
    return addedBytes.get(namespace);
  }

  /** The manifest of the namespaces added so far. */
  BackupManifest manifest() {
    return manifest.clone().addAllFiles(used.values()).build();
  }

  /** Copies one range's parts of a batch. */
  private final class RangeCopy {

    private final int rangeId;
    private final List<NamespaceDefinition> batch;
    private final List<RangeDownload.Result> parts = new ArrayList<>();
    private @Nullable RangeDownload download;

    RangeCopy(int rangeId, List<NamespaceDefinition> batch) {
      this.rangeId = rangeId;
      this.batch = batch;
    }

    /** Resumes after the last complete namespace if the range becomes unavailable. */
    void run() throws IOException {
      long deadlineNanos = 0;
      int progressAtFailure = -1;
      while (parts.size() < batch.size()) {
        try {
          copyRest();
        } catch (ConnectorException e) {
          boolean unreachable =
              !(e.getCause() instanceof StatusRuntimeException)
                  && !e.isInvalidArgument()
                  && progressAtFailure >= 0;
          if ((!unreachable && Status.fromThrowable(e).getCode() != Status.Code.UNAVAILABLE)
              || Thread.currentThread().isInterrupted()) {
            throw e;
          }
          int progress = parts.size() + knownOf(rangeId).size();
          if (progress > progressAtFailure) {
            progressAtFailure = progress;
            deadlineNanos = System.nanoTime() + RETRY_LIMIT.toNanos();
            console.note(e.getMessage() + "; retrying");
          } else if (System.nanoTime() - deadlineNanos >= 0) {
            throw e;
          }
          LockSupport.parkNanos(RETRY_DELAY.toNanos());
        }
      }
    }

    private void copyRest() throws IOException {
      NamespaceDefinition first = batch.get(parts.size());
      BackUpRangeRequest.Builder request =
          BackUpRangeRequest.newBuilder()
              .setRangeId(rangeId)
              .setNamespace(first.getName())
              .setNamespaceUid(first.getUid())
              .setRevision(first.getRevision())
              .addAllKnownFiles(knownOf(rangeId).keySet());
      for (NamespaceDefinition each : batch.subList(parts.size() + 1, batch.size())) {
        request
            .addFurtherNamespacesBuilder()
            .setName(each.getName())
            .setUid(each.getUid())
            .setRevision(each.getRevision());
      }
      download = null;
      connection.read(() -> connection.adminStub().backUpRange(request.build()), this::accept);
      parts.add(Objects.requireNonNull(download).finish());
    }

    private void accept(BackUpRangeResponse response) {
      try {
        if (download != null && response.hasKeys()) {
          parts.add(download.finish());
          download = null;
        }
        if (download == null) {
          NamespaceDefinition namespace = batch.get(parts.size());
          download =
              new RangeDownload(
                  rangeId,
                  BlockStore.BLOCK_BYTES / rangeCount,
                  knownOf(rangeId),
                  content -> put(namespace, content));
        }
        download.accept(response);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
