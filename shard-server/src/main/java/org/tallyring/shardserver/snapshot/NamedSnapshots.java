package org.tallyring.shardserver.snapshot;

import static org.tallyring.rpc.call.Blocking.await;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.NamedSnapshot;
import org.tallyring.proto.internal.v1.NamedSnapshotPart;
import org.tallyring.proto.namespace.LimitErrors;
import org.tallyring.proto.v1.DeleteSnapshotRequest;
import org.tallyring.proto.v1.DeleteSnapshotResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.JournalCut;
import org.tallyring.proto.v1.ListSnapshotsResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SnapshotInfo;
import org.tallyring.rpc.authorization.SnapshotReference;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.ConflictException;
import org.tallyring.shardserver.coordination.SnapshotStore;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.shardserver.namespace.AttributeChecks;
import org.tallyring.shardserver.namespace.NameChecks;

/**
 * The named snapshots of the cluster: records with the coordination service, which name their parts
 * in the archive. Blocks.
 *
 * <p>A record claims the name, then lists each ledger before it is written, and finally becomes
 * complete. An incomplete snapshot is never read. It is deleted with its ledgers when it fails,
 * when its creator dies ({@link AbandonedSnapshots}), or when another snapshot takes its name.
 *
 * <p>Names are unique within a namespace. A record is stored under its plain name, unless another
 * namespace has that; then under {@code NAMESPACE:NAME}. No response shows which, because that
 * would reveal the other namespace's snapshot.
 */
public final class NamedSnapshots {

  private static final Logger log = LoggerFactory.getLogger(NamedSnapshots.class);

  /** Even with the longest names, their list fits in one gRPC message. */
  private static final int MAX_SNAPSHOTS = 20_000;

  private final SnapshotStore store;
  private final SnapshotArchive archive;
  private final String shardId;
  private final ClusterWatch watch;

  public NamedSnapshots(
      SnapshotStore store, SnapshotArchive archive, String shardId, ClusterWatch watch) {
    this.shardId = shardId;
    this.watch = watch;
    this.store = store;
    this.archive = archive;
  }

  /** Rejects a snapshot of a namespace that some shard could not read. */
  void requireFormat(NamespaceDefinition namespace) {
    AttributeChecks.requireFormat(namespace.getAttributesList(), watch.view());
  }

  SnapshotArchive archive() {
    return archive;
  }

  /** Lists all snapshots, sorted by name. */
  public ListSnapshotsResponse list() {
    return ListSnapshotsResponse.newBuilder()
        .addAllSnapshots(
            all().stream()
                .map(NamedSnapshots::info)
                .sorted(
                    Comparator.comparing(SnapshotInfo::getName)
                        .thenComparing(SnapshotInfo::getNamespace))
                .toList())
        .build();
  }

  /** The records of all snapshots, complete or not. */
  List<NamedSnapshot> all() {
    List<CompletableFuture<Versioned<NamedSnapshot>>> reads =
        await(store.names()).stream().map(store::read).toList();
    return reads.stream()
        .map(Blocking::await)
        .filter(stored -> stored.version() != Versioned.ABSENT)
        .map(Versioned::value)
        .toList();
  }

  /** Returns the complete snapshot that a {@link SnapshotReference} identifies. */
  NamedSnapshot find(String reference) {
    List<Versioned<NamedSnapshot>> matches = matching(reference);
    List<Versioned<NamedSnapshot>> complete =
        matches.stream().filter(each -> each.value().getComplete()).toList();
    if (complete.isEmpty() && !matches.isEmpty()) {
      throw notFound(
          reference, "is incomplete: it is still being created, or its creation was interrupted");
    }
    return single(reference, complete).value();
  }

  private List<Versioned<NamedSnapshot>> matching(String text) {
    SnapshotReference reference = SnapshotReference.parse(text);
    NameChecks.check("name", reference.name());
    String namespace = reference.namespace();
    return await(store.names()).stream()
        .filter(key -> SnapshotReference.parse(key).name().equals(reference.name()))
        .map(this::read)
        .filter(stored -> stored.version() != Versioned.ABSENT)
        .filter(stored -> namespace == null || namespace.equals(namespaceOf(stored)))
        .toList();
  }

  private static Versioned<NamedSnapshot> single(
      String reference, List<Versioned<NamedSnapshot>> matches) {
    if (matches.isEmpty()) {
      throw notFound(reference, "does not exist. List the snapshots with `tally snapshot list`");
    }
    List<String> namespaces =
        matches.stream().map(NamedSnapshots::namespaceOf).distinct().sorted().toList();
    if (namespaces.size() > 1) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_NAME,
          "name",
          "The namespaces "
              + String.join(", ", namespaces)
              + " each have a snapshot "
              + reference
              + ". Name one as NAMESPACE:"
              + reference);
    }
    return matches.get(0);
  }

  private Versioned<NamedSnapshot> read(String key) {
    return await(store.read(key));
  }

  private static String namespaceOf(Versioned<NamedSnapshot> stored) {
    return stored.value().getNamespace().getName();
  }

  /** The name that users see, which may differ from the key of the record. */
  static String nameOf(NamedSnapshot snapshot) {
    return SnapshotReference.parse(snapshot.getName()).name();
  }

  /** Rejects a new snapshot at the limit. An import is exempt, because it restores a backup. */
  void checkRoomFor(String name) {
    if (await(store.names()).size() >= MAX_SNAPSHOTS) {
      throw LimitErrors.fixed(
          "snapshots",
          "cannot create snapshot %s: the cluster has reached its limit of %d snapshots. Delete one with `tally snapshot delete`"
              .formatted(name, MAX_SNAPSHOTS));
    }
  }

  /** Reserves a name within its namespace for a new snapshot. */
  NamedSnapshot claim(NamedSnapshot begun) {
    String name = begun.getName();
    NameChecks.check("name", name);
    String namespace = begun.getNamespace().getName();
    String key = new SnapshotReference(namespace, name).toString();
    Versioned<NamedSnapshot> stored = read(key);
    if (stored.version() == Versioned.ABSENT) {
      Versioned<NamedSnapshot> plain = read(name);
      if (plain.version() == Versioned.ABSENT || namespaceOf(plain).equals(namespace)) {
        key = name;
        stored = plain;
      }
    }
    if (stored.version() != Versioned.ABSENT && stored.value().getComplete()) {
      throw Errors.of(
          Code.ALREADY_EXISTS,
          ErrorReason.ERROR_REASON_SNAPSHOT_EXISTS,
          "snapshot " + name + " already exists. Use another name");
    }
    Member creator = watch.view().registered().getOrDefault(shardId, Member.getDefaultInstance());
    NamedSnapshot claimed =
        begun.toBuilder().setName(key).setCreatorIncarnation(creator.getIncarnation()).build();
    if (!write(stored, claimed)) {
      throw conflict(name);
    }
    deleteLedgers(stored.value());
    return claimed;
  }

  /** Starts a part of the incomplete snapshot with the name and id of {@code claimed}. */
  SnapshotArchive.PartWriter createPart(NamedSnapshot claimed, int rangeId, long epoch) {
    SnapshotArchive.PartWriter part = archive.create(rangeId, epoch);
    try {
      update(claimed, snapshot -> snapshot.addPendingLedgerIds(part.ledgerId()));
      return part;
    } catch (RuntimeException e) {
      part.abandon();
      throw e;
    }
  }

  /** Completes a claimed snapshot, and deletes the ledgers of attempts that were retried. */
  NamedSnapshot complete(NamedSnapshot claimed, List<NamedSnapshotPart> parts, JournalCut cut) {
    Set<Long> used = ledgersOf(parts).collect(Collectors.toSet());
    NamedSnapshot done =
        update(
            claimed,
            snapshot -> {
              List<Long> unused = new ArrayList<>(snapshot.getPendingLedgerIdsList());
              unused.removeAll(used);
              return snapshot
                  .setCut(cut)
                  .setComplete(true)
                  .addAllParts(parts)
                  .clearPendingLedgerIds()
                  .addAllPendingLedgerIds(unused);
            });
    deleteLedgers(done.toBuilder().clearParts().build());
    return done;
  }

  String clusterId() {
    return watch.view().config().getId();
  }

  /** Changes an incomplete snapshot, in which owners list their ledgers concurrently. */
  private NamedSnapshot update(NamedSnapshot claimed, UnaryOperator<NamedSnapshot.Builder> change) {
    while (true) {
      Versioned<NamedSnapshot> stored = read(claimed.getName());
      if (!isSame(stored, claimed) || stored.value().getComplete()) {
        throw conflict(nameOf(claimed));
      }
      NamedSnapshot wanted = change.apply(stored.value().toBuilder()).build();
      if (write(stored, wanted)) {
        return wanted;
      }
    }
  }

  private static boolean isSame(Versioned<NamedSnapshot> stored, NamedSnapshot snapshot) {
    return stored.version() != Versioned.ABSENT && stored.value().getId() == snapshot.getId();
  }

  /** Returns false after a conflict. If the response is lost, the stored record decides. */
  private boolean write(Versioned<NamedSnapshot> before, NamedSnapshot wanted) {
    return succeeds(
        store.compareAndSet(before, wanted), () -> read(wanted.getName()).value().equals(wanted));
  }

  /** Waits for the outcome even if the caller leaves, because the cleanup depends on it. */
  private static boolean succeeds(CompletableFuture<?> change, BooleanSupplier applied) {
    return Blocking.toCompletion(() -> {
      try {
        await(change);
        return true;
      } catch (RuntimeException e) {
        if (applied.getAsBoolean()) {
          return true;
        }
        if (e instanceof ConflictException) {
          return false;
        }
        throw e;
      }
    });
  }

  /** Deletes a claimed snapshot, unless it was completed although the response was lost. */
  void discard(NamedSnapshot claimed) {
    try {
      Blocking.runToCompletion(() -> delete(claimed, /* evenIfComplete= */ false));
    } catch (RuntimeException e) {
      logCleanupFailure(claimed.getName(), e);
    }
  }

  /** Deletes the snapshot that a {@link SnapshotReference} identifies, complete or not. */
  public DeleteSnapshotResponse delete(DeleteSnapshotRequest request) {
    String name = request.getName();
    delete(single(name, matching(name)).value(), /* evenIfComplete= */ true);
    return DeleteSnapshotResponse.getDefaultInstance();
  }

  private void delete(NamedSnapshot snapshot, boolean evenIfComplete) {
    String key = snapshot.getName();
    for (Versioned<NamedSnapshot> stored = read(key);
        isSame(stored, snapshot);
        stored = read(key)) {
      if (stored.value().getComplete() && !evenIfComplete) {
        return;
      }
      if (succeeds(store.delete(stored), () -> !isSame(read(key), snapshot))) {
        deleteLedgers(stored.value());
        return;
      }
    }
  }

  private void deleteLedgers(NamedSnapshot snapshot) {
    Stream.concat(snapshot.getPendingLedgerIdsList().stream(), ledgersOf(snapshot.getPartsList()))
        .forEach(ledgerId -> {
          var _ =
              archive
                  .delete(ledgerId)
                  .whenComplete((done, failure) -> logCleanupFailure(snapshot.getName(), failure));
        });
  }

  private static Stream<Long> ledgersOf(List<NamedSnapshotPart> parts) {
    return parts.stream()
        .filter(NamedSnapshotPart::hasLedger)
        .map(part -> part.getLedger().getLedgerId());
  }

  private static void logCleanupFailure(String name, @Nullable Throwable failure) {
    if (failure != null) {
      log.info("snapshot {}: cleanup is incomplete ({})", name, failure.toString());
    }
  }

  /** Converts a snapshot record to its API form. */
  static SnapshotInfo info(NamedSnapshot snapshot) {
    return SnapshotInfo.newBuilder()
        .setName(nameOf(snapshot))
        .setNamespace(snapshot.getNamespace().getName())
        .setCreatedAtMillis(snapshot.getCreatedAtMillis())
        .setComplete(snapshot.getComplete())
        .setRanges(snapshot.getRangeCount())
        .setKeys(snapshot.getPartsList().stream().mapToLong(NamedSnapshotPart::getKeys).sum())
        .setBytes(
            snapshot.getPartsList().stream().mapToLong(p -> p.getLedger().getByteSize()).sum())
        .build();
  }

  private static StatusRuntimeException notFound(String name, String problem) {
    return Errors.of(
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_SNAPSHOT_NOT_FOUND,
        "snapshot " + name + " " + problem);
  }

  static StatusRuntimeException conflict(String name) {
    return Errors.of(
        Code.ABORTED,
        ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT,
        name + " was modified concurrently. Retry");
  }
}
