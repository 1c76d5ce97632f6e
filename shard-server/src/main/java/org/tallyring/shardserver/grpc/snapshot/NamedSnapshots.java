package org.tallyring.shardserver.grpc.snapshot;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.access.SnapshotReference;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.NamedSnapshot;
import org.tallyring.proto.internal.v1.NamedSnapshotPart;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.SnapshotInfo;
import org.tallyring.shardserver.coordination.ConflictException;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.SnapshotStore;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.grpc.peer.Calls;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.topology.name.NameRules;

/**
 * The named snapshots of the cluster: records with the coordination service, which name their parts
 * in the archive. Blocks.
 *
 * <p>A record is written twice: without parts, which claims the name, and complete. Nobody reads
 * one that is not complete, so one that was interrupted shows only in the list, and the next
 * snapshot of that name and namespace takes it over. Parts that an interrupted one had stored and
 * could not delete any more are left over: they cost bytes.
 *
 * <p>Names are unique within a namespace. A record is stored under its plain name, where earlier
 * releases look for it, unless another namespace has that; then under {@code NAMESPACE:NAME}. No
 * response shows which, because that would reveal the other namespace's snapshot.
 */
public final class NamedSnapshots {

  private static final Logger log = LoggerFactory.getLogger(NamedSnapshots.class);

  private final SnapshotStore store;
  private final SnapshotArchive archive;

  /** Names are in the store, contents in the archive. */
  public NamedSnapshots(SnapshotStore store, SnapshotArchive archive) {
    this.store = store;
    this.archive = archive;
  }

  SnapshotArchive archive() {
    return archive;
  }

  /** Refuses what is no name. */
  static void checkName(String name) {
    String violation = NameRules.violation("name", name);
    if (violation != null) {
      throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_NAME, "name", violation);
    }
  }

  /** All of them, by name. */
  List<SnapshotInfo> list() {
    List<CompletableFuture<Versioned<NamedSnapshot>>> asked =
        Calls.reaching(store.names()).join().stream().map(store::read).toList();
    List<SnapshotInfo> found = new ArrayList<>();
    for (CompletableFuture<Versioned<NamedSnapshot>> answer : asked) {
      Versioned<NamedSnapshot> snapshot = Calls.reaching(answer).join();
      if (snapshot.version() != Versioned.ABSENT) {
        found.add(info(snapshot.value()));
      }
    }
    found.sort(
        Comparator.comparing(SnapshotInfo::getName).thenComparing(SnapshotInfo::getNamespace));
    return found;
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
    checkName(reference.name());
    String namespace = reference.namespace();
    return Calls.reaching(store.names()).join().stream()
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
    return Calls.reaching(store.read(key)).join();
  }

  private static String namespaceOf(Versioned<NamedSnapshot> stored) {
    return stored.value().getNamespace().getName();
  }

  /** The name that users see, which may differ from the key of the record. */
  static String nameOf(NamedSnapshot snapshot) {
    return SnapshotReference.parse(snapshot.getName()).name();
  }

  /** Takes a name, within its namespace, for a snapshot to be made. */
  Versioned<NamedSnapshot> claim(NamedSnapshot begun) {
    String name = begun.getName();
    checkName(name);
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
    return write(stored, begun.toBuilder().setName(key).build());
  }

  /** Makes a claimed one complete. */
  NamedSnapshot complete(Versioned<NamedSnapshot> claimed, List<NamedSnapshotPart> parts) {
    return write(claimed, claimed.value().toBuilder().setComplete(true).addAllParts(parts).build())
        .value();
  }

  /** An answer that was lost is looked up: the id tells whose the stored one is. */
  private Versioned<NamedSnapshot> write(Versioned<NamedSnapshot> before, NamedSnapshot wanted) {
    return Calls.reaching(
            store
                .compareAndSet(before, wanted)
                .exceptionallyCompose(
                    failure ->
                        store
                            .read(wanted.getName())
                            .thenApply(
                                stored -> {
                                  if (stored.value().equals(wanted)) {
                                    return stored;
                                  }
                                  throw Errors.unwrap(failure) instanceof ConflictException
                                      ? conflict(nameOf(wanted))
                                      : new CoordinationException(
                                          "cannot store snapshot " + nameOf(wanted), failure);
                                })))
        .join();
  }

  /** Gives a claimed one up, with the parts that it has. */
  void discard(Versioned<NamedSnapshot> claimed, List<NamedSnapshotPart> parts) {
    var unused =
        store
            .delete(claimed)
            .whenComplete(
                (done, failure) -> {
                  left(claimed.value().getName(), failure);
                  // It may have been completed although the answer to that was lost.
                  if (failure == null) {
                    deleteParts(claimed.value().getName(), parts);
                  }
                });
  }

  /** Deletes the snapshot that a {@link SnapshotReference} identifies, complete or not. */
  void delete(String name) {
    Versioned<NamedSnapshot> stored = single(name, matching(name));
    Calls.reaching(
            store
                .delete(stored)
                .exceptionallyCompose(
                    failure ->
                        CompletableFuture.failedFuture(
                            Errors.unwrap(failure) instanceof ConflictException
                                ? conflict(name)
                                : Errors.unwrap(failure))))
        .join();
    deleteParts(name, stored.value().getPartsList());
  }

  private void deleteParts(String name, List<NamedSnapshotPart> parts) {
    for (NamedSnapshotPart part : parts) {
      if (part.hasLedger()) {
        var unused =
            archive.delete(part.getLedger()).whenComplete((done, failure) -> left(name, failure));
      }
    }
  }

  private static void left(String name, @Nullable Throwable failure) {
    if (failure != null) {
      log.info("snapshot {}: cleanup is incomplete ({})", name, failure.toString());
    }
  }

  /** What people are told of a snapshot. */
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
