package org.tallyring.cli.backup;

import com.google.common.collect.Comparators;
import com.google.common.collect.Streams;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.snapshot.SnapshotClient;
import org.tallyring.proto.internal.v1.BackedUpNamespace;
import org.tallyring.proto.internal.v1.BackedUpRange;
import org.tallyring.proto.internal.v1.BackupBlock;
import org.tallyring.proto.internal.v1.BackupManifest;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.storage.ObjectStore;
import org.tallyring.storage.StoreException;

/**
 * A directory or S3 prefix with incremental backups. Each is a manifest that lists all of its
 * {@link BlockStore blocks}, so it depends on no other backup. Not thread-safe.
 *
 * <p>A manifest is written after its blocks and deleted before them, so an interruption leaves only
 * unreferenced blocks. Writers must have locked the store.
 */
final class BackupRepository {

  static final int FORMAT = 3;

  private static final String MANIFESTS = "backups/";
  private static final DateTimeFormatter ID =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final String ID_PATTERN = "[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{6}Z";
  private static final int CHECKSUM_BYTES = 32;

  private final ObjectStore store;
  private final BlockStore blocks;

  BackupRepository(ObjectStore store) throws IOException {
    this.store = store;
    blocks = new BlockStore(store);
  }

  /** Whether a directory has incremental backups, or the blocks of an interrupted one. */
  static boolean existsIn(Path directory) {
    return Files.isDirectory(directory.resolve(MANIFESTS))
        || Files.isDirectory(directory.resolve("blocks"));
  }

  /** Turns a failure into a command's error. */
  static CliException failure(String action, String location, IOException e) {
    if (e instanceof StoreException) {
      return CliException.failed(
          "cannot %s %s: %s, then retry".formatted(action, location, e.getMessage()), e);
    }
    String advice =
        e instanceof DamagedBackupException
            ? "Use another backup; `tally backups check` shows the intact ones"
            : e instanceof ObjectStore.LockedException
                ? "Retry when the other backup or pruning has ended"
                : "Check the location, its permissions and its free space, then retry";
    return CliException.failed(
        "cannot %s %s: %s. %s"
            .formatted(
                action,
                location,
                e instanceof FileSystemException ? SnapshotClient.reason(e) : e.getMessage(),
                advice),
        e);
  }

  BlockStore blocks() {
    return blocks;
  }

  /** The ids of the complete backups, oldest first. */
  List<String> ids() throws IOException {
    return store.list(MANIFESTS).keySet().stream()
        .map(name -> name.substring(MANIFESTS.length()))
        .filter(id -> id.matches(ID_PATTERN))
        .toList();
  }

  /**
   * As {@link #ids}, for a command that needs a backup.
   *
   * @param selected the only id to return; null for all
   */
  List<String> require(@Nullable String selected) throws IOException {
    List<String> ids = ids();
    if (ids.isEmpty()) {
      throw CliException.failed(
          store.describe("") + " has no complete backup. Pass the location of `tally backup --to`");
    }
    if (selected != null && !ids.contains(selected)) {
      throw CliException.usage("--backup", selected, "an id from `tally backups list`");
    }
    return selected == null ? ids : List.of(selected);
  }

  String describe(String id) {
    return store.describe(MANIFESTS + id);
  }

  /**
   * Reads a manifest, which is stored after its SHA-256.
   *
   * @throws DamagedBackupException if it is missing or has changed
   */
  BackupManifest read(String id) throws IOException {
    ByteString file = ByteString.copyFrom(store.read(MANIFESTS + id).orElse(new byte[0]));
    if (file.size() <= CHECKSUM_BYTES
        || !file.startsWith(BlockStore.sha256(file.substring(CHECKSUM_BYTES).toByteArray()))) {
      throw new DamagedBackupException(describe(id) + " is damaged");
    }
    BackupManifest manifest = BackupManifest.parseFrom(file.substring(CHECKSUM_BYTES));
    if (manifest.getFormat() > FORMAT || manifest.getStorageFormat() > StorageFormat.LATEST) {
      throw CliException.failed(describe(id) + " is from a later release. Use that release");
    }
    return manifest;
  }

  /** Completes a backup, and returns its id. Ids ascend even if the clock does not. */
  String add(BackupManifest manifest) throws IOException {
    Instant time = Instant.ofEpochMilli(manifest.getStartedAtMillis());
    List<String> ids = ids();
    if (!ids.isEmpty()) {
      time = Comparators.max(time, ID.parse(ids.get(ids.size() - 1), Instant::from).plusSeconds(1));
    }
    String id = ID.format(time);
    store.write(
        MANIFESTS + id,
        BlockStore.sha256(manifest.toByteArray()).concat(manifest.toByteString()).toByteArray());
    return id;
  }

  /**
   * The cluster that took a backup. Before 0.5.0 a cluster had no id, but the uid of its default
   * namespace is random too, and changes only when that namespace is restored.
   */
  static String clusterOf(BackupManifest manifest) {
    if (!manifest.getClusterId().isEmpty()) {
      return manifest.getClusterId();
    }
    return manifest.getNamespacesList().stream()
        .map(BackedUpNamespace::getDefinition)
        .filter(definition -> definition.getName().equals(Namespaces.DEFAULT))
        .map(definition -> "legacy-%016x".formatted(definition.getUid()))
        .findFirst()
        .orElseThrow();
  }

  /**
   * The ids of each cluster's backups, oldest first.
   *
   * @param damaged receives the error of each manifest that is skipped
   */
  Map<String, List<String>> idsByCluster(Consumer<String> damaged) throws IOException {
    Map<String, List<String>> clusters = new LinkedHashMap<>();
    for (String id : ids()) {
      try {
        clusters.computeIfAbsent(clusterOf(read(id)), first -> new ArrayList<>()).add(id);
      } catch (DamagedBackupException e) {
        damaged.accept(String.valueOf(e.getMessage()));
      }
    }
    return clusters;
  }

  static long keysOf(BackupManifest manifest) {
    return manifest.getNamespacesList().stream().mapToLong(BackupRepository::keysOf).sum();
  }

  static long keysOf(BackedUpNamespace namespace) {
    return namespace.getRangesList().stream().mapToLong(BackedUpRange::getKeys).sum();
  }

  /** All blocks of a backup. */
  static Stream<BackupBlock> blocksOf(BackupManifest manifest) {
    return blocksOf(manifest, manifest.getNamespacesList());
  }

  /** The blocks that some namespaces of a backup need. */
  static Stream<BackupBlock> blocksOf(BackupManifest manifest, List<BackedUpNamespace> namespaces) {
    List<BackedUpRange> ranges =
        namespaces.stream().flatMap(namespace -> namespace.getRangesList().stream()).toList();
    Set<Long> files =
        ranges.stream()
            .flatMap(range -> range.getFileIdsList().stream())
            .collect(Collectors.toSet());
    return Streams.concat(
            namespaces.stream()
                .filter(BackedUpNamespace::hasSmallStates)
                .map(BackedUpNamespace::getSmallStates),
            ranges.stream().flatMap(range -> range.getStateList().stream()),
            manifest.getFilesList().stream()
                .filter(file -> files.contains(file.getFile().getId()))
                .flatMap(file -> file.getBlocksList().stream()))
        .distinct();
  }

  /** The deleted backups, the bytes that were freed, and the clusters that were not selected. */
  record Pruned(List<String> ids, long bytes, Set<String> otherClusters) {}

  /**
   * Deletes all but the newest backups of a cluster, and the blocks that no other backup needs.
   *
   * @param selected null for each cluster
   */
  Pruned prune(int keep, @Nullable String selected) throws IOException {
    Map<String, List<String>> clusters =
        idsByCluster(damage -> {
          throw CliException.failed(
              "cannot prune: %s, so its cluster and its blocks are unknown. Replace or delete that file"
                  .formatted(damage));
        });
    if (selected != null && !clusters.containsKey(selected)) {
      throw CliException.usage("--cluster", selected, "one of " + clusters.keySet());
    }
    List<String> ids = ids();
    String newest = ids.get(ids.size() - 1);
    Set<String> old = new TreeSet<>();
    for (String cluster : selected == null ? List.copyOf(clusters.keySet()) : List.of(selected)) {
      List<String> own = Objects.requireNonNull(clusters.remove(cluster));
      if (own.size() > keep) {
        old.addAll(own.subList(0, own.size() - keep));
        // An older backup may be the only one that can still be restored.
        requireBlocks(keep > 0 ? own.get(own.size() - 1) : newest);
      }
    }
    // Also keeps ids ascending, so that a stalled delete cannot hit a later manifest.
    if (old.contains(newest)) {
      throw CliException.usage("--keep", keep, "1 or more for the cluster of the newest backup");
    }
    Set<String> needed = new HashSet<>();
    for (String id : ids) {
      if (!old.contains(id)) {
        blocksOf(read(id)).forEach(block -> needed.add(BlockStore.nameOf(block)));
      }
    }
    for (String id : old) {
      store.delete(MANIFESTS + id);
    }
    return new Pruned(List.copyOf(old), blocks.retainOnly(needed), clusters.keySet());
  }

  /** Verifies the blocks of a backup, except those that this process knows to be intact. */
  private void requireBlocks(String id) throws IOException {
    List<BackupBlock> needed = blocksOf(read(id)).toList();
    Workers.forEach(
        needed.size(),
        started -> {},
        i -> {
          if (!blocks.isReusable(needed.get(i))) {
            blocks.get(needed.get(i));
          }
        });
  }
}
