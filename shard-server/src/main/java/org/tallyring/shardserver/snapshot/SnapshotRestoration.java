package org.tallyring.shardserver.snapshot;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Status.Code;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.InlineNamespace;
import org.tallyring.proto.internal.v1.NamedSnapshot;
import org.tallyring.proto.internal.v1.NamedSnapshotPart;
import org.tallyring.proto.internal.v1.SettleNamespaceRequest;
import org.tallyring.proto.namespace.Lineage;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RestoreSnapshotRequest;
import org.tallyring.proto.v1.RestoreSnapshotResponse;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.alert.WebhookVersions;
import org.tallyring.shardserver.coordination.NamespaceStore;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.engine.snapshot.NamespaceSplit;
import org.tallyring.shardserver.namespace.NameChecks;
import org.tallyring.shardserver.namespace.NamespaceEditor;
import org.tallyring.shardserver.peer.OwnerCalls;
import org.tallyring.shardserver.peer.ResponseWriter;
import org.tallyring.topology.range.RangeTable;

/**
 * Restores named snapshots, and small namespaces that a request contains. Blocks.
 *
 * <ol>
 *   <li><b>Stage.</b> Each key is sent to its current range, which journals it under a new
 *       namespace uid that is not served yet.
 *   <li><b>Switch.</b> One compare-and-set of the definition points the name to the new uid. It
 *       fails if the definition has changed since the restore started.
 *   <li><b>Settle.</b> Each range journals the definition, which atomically replaces the old uid
 *       with the new one. An unreachable range does so on its first batch or next cluster view.
 * </ol>
 *
 * <p>A failure before the switch leaves the namespace unchanged, and a retry uses another uid.
 * Staged data is discarded immediately or, if a range is unreachable, with the next definition of
 * the name.
 */
public final class SnapshotRestoration {

  private static final Logger log = LoggerFactory.getLogger(SnapshotRestoration.class);

  private static final int MAX_FORMER_UIDS = 64;

  private final RangeTable table;
  private final NamedSnapshots snapshots;
  private final NamespaceStore namespaces;
  private final OwnerCalls owners;
  private final InstantSource clock;
  private final Random random = new SecureRandom();

  public SnapshotRestoration(
      RangeTable table,
      NamedSnapshots snapshots,
      NamespaceStore namespaces,
      OwnerCalls owners,
      InstantSource clock) {
    this.clock = clock;
    this.table = table;
    this.snapshots = snapshots;
    this.namespaces = namespaces;
    this.owners = owners;
  }

  /** Restores a snapshot and reports progress. Once begun, it continues if the caller leaves. */
  public void restore(
      RestoreSnapshotRequest request, ResponseWriter<RestoreSnapshotResponse> responses) {
    InlineNamespace inline = request.getContent().isEmpty() ? null : checkedContent(request);
    NamedSnapshot snapshot =
        inline == null
            ? snapshots.find(request.getName())
            : NamedSnapshot.newBuilder()
                .setName(request.getName())
                .setNamespace(inline.getDefinition())
                .setCut(inline.getCut())
                .build();
    String name =
        request.getNamespace().isEmpty()
            ? snapshot.getNamespace().getName()
            : request.getNamespace();
    NameChecks.check("namespace", name);
    snapshots.requireFormat(snapshot.getNamespace());
    Versioned<NamespaceDefinition> stored = await(namespaces.read(name));
    Blocking.runToCompletion(
        () -> replace(name, stored, snapshot, inline, responses::sendProgress));
  }

  private void replace(
      String name,
      Versioned<NamespaceDefinition> stored,
      NamedSnapshot snapshot,
      @Nullable InlineNamespace inline,
      Consumer<RestoreSnapshotResponse> progress) {
    NamespaceDefinition wanted =
        withOrigin(wanted(snapshot.getNamespace(), name, stored), snapshot);
    long keys;
    try {
      SnapshotStaging staging =
          new SnapshotStaging(
              table,
              owners,
              snapshot.getName(),
              // Slots and buckets follow the definition under which the snapshot was taken.
              wanted,
              stored.version() == Versioned.ABSENT ? 0 : stored.value().getRevision());
      if (inline == null) {
        keys = stage(snapshot, name, staging, progress);
      } else {
        staging.sendWhole(inline.getStatesList());
        keys = inline.getKeys();
      }
      change(stored, wanted);
    } catch (RuntimeException e) {
      discardUnlessStored(wanted);
      throw e;
    }
    log.info("namespace {}: restored from snapshot {}", name, snapshot.getName());
    settle(wanted);
    progress.accept(
        RestoreSnapshotResponse.newBuilder()
            .setPartsDone(snapshot.getPartsCount())
            .setPartsTotal(snapshot.getPartsCount())
            .setNamespace(name)
            .setKeys(keys)
            .build());
  }

  private static NamespaceDefinition withOrigin(
      NamespaceDefinition wanted, NamedSnapshot snapshot) {
    return wanted.toBuilder()
        .setRestoredFrom(Lineage.origin(snapshot.getNamespace(), snapshot.getCut()))
        .build();
  }

  /** The keys of an inline namespace are not redistributed, so each must stay in its range. */
  private InlineNamespace checkedContent(RestoreSnapshotRequest request) {
    NameChecks.check("name", request.getName());
    InlineNamespace content;
    try {
      content = InlineNamespace.parseFrom(request.getContent());
    } catch (InvalidProtocolBufferException e) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SNAPSHOT, "content", "malformed", "a namespace of a backup");
    }
    NamespaceEditor.check(content.getDefinition());
    String name = content.getDefinition().getName();
    if (content.getStatesCount() != table.rangeCount()
        || !(request.getNamespace().isEmpty() || request.getNamespace().equals(name))) {
      throw Errors.of(
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_SNAPSHOT_MISMATCH,
          "the content fits only namespace %s in a cluster of %d ranges. Import it as a snapshot"
              .formatted(name, content.getStatesCount()));
    }
    return content;
  }

  /** Builds the target definition. An existing namespace keeps its own, if that is compatible. */
  private NamespaceDefinition wanted(
      NamespaceDefinition ofSnapshot, String name, Versioned<NamespaceDefinition> stored) {
    long uid = random.nextLong(Long.MAX_VALUE) + 1;
    if (stored.version() == Versioned.ABSENT) {
      return ofSnapshot.toBuilder()
          .setName(name)
          .setUid(uid)
          .setRevision(1)
          .setReplacesUid(0)
          .clearFormerUids()
          .clearWebhooks()
          .addAllWebhooks(WebhookVersions.restoredAs(name, ofSnapshot, clock.millis()))
          .build();
    }
    NamespaceDefinition present = stored.value();
    return SnapshotCompatibility.reconcile(present, ofSnapshot)
        .setUid(uid)
        .setRevision(present.getRevision() + 1)
        .setReplacesUid(present.getUid())
        .clearFormerUids()
        .addAllFormerUids(formerUids(present))
        .clearWebhooks()
        .addAllWebhooks(WebhookVersions.restoredInPlace(present))
        .build();
  }

  private List<Long> formerUids(NamespaceDefinition replaced) {
    List<Long> uids = new ArrayList<>(replaced.getFormerUidsList());
    uids.add(replaced.getUid());
    if (uids.size() > MAX_FORMER_UIDS) {
      // The first one stays, because session ids are derived from it.
      uids.remove(1);
    }
    return uids;
  }

  private long stage(
      NamedSnapshot snapshot,
      String name,
      SnapshotStaging staging,
      Consumer<RestoreSnapshotResponse> progress) {
    NamespaceSplit split = new NamespaceSplit(name, table, staging);
    int done = 0;
    for (NamedSnapshotPart part : snapshot.getPartsList()) {
      if (part.hasLedger()) {
        split.begin(part.getRangeId(), snapshot.getRangeCount());
        try {
          snapshots.archive().read(part.getLedger(), split::add);
        } catch (IllegalArgumentException damaged) {
          throw Errors.of(
              Code.DATA_LOSS,
              ErrorReason.ERROR_REASON_BAD_SNAPSHOT,
              "cannot restore a corrupt snapshot: " + damaged.getMessage());
        }
      }
      done++;
      progress.accept(
          RestoreSnapshotResponse.newBuilder()
              .setPartsDone(done)
              .setPartsTotal(snapshot.getPartsCount())
              .build());
    }
    staging.flushAll();
    return split.keys();
  }

  /** Points the namespace name to the new uid. */
  private void change(Versioned<NamespaceDefinition> stored, NamespaceDefinition wanted) {
    try {
      await(namespaces.compareAndSet(stored.version(), wanted));
    } catch (RuntimeException conflictOrInDoubt) {
      if (!isStored(wanted)) {
        throw NamedSnapshots.conflict("namespace " + wanted.getName());
      }
    }
  }

  private boolean isStored(NamespaceDefinition wanted) {
    return await(namespaces.read(wanted.getName())).value().getUid() == wanted.getUid();
  }

  private void settle(NamespaceDefinition wanted) {
    owners.forEach(
        table.rangeCount(),
        range -> {
          SettleNamespaceRequest settle =
              SettleNamespaceRequest.newBuilder().setRangeId(range).setNamespace(wanted).build();
          owners.callWithoutDeadline(range, stub -> stub.settleNamespace(settle));
        });
  }

  /** Discards the staged data, unless the switch succeeded and only its response was lost. */
  private void discardUnlessStored(NamespaceDefinition wanted) {
    try {
      if (isStored(wanted)) {
        return;
      }
      owners.forEach(
          table.rangeCount(),
          range -> {
            SettleNamespaceRequest discard =
                SettleNamespaceRequest.newBuilder()
                    .setRangeId(range)
                    .setGivenUpUid(wanted.getUid())
                    .build();
            owners.call(range, stub -> stub.settleNamespace(discard));
          });
    } catch (RuntimeException e) {
      log.info(
          "namespace {}: staged restore data remains in some"
              + " ranges until the next restore ({})",
          wanted.getName(),
          e.toString());
    }
  }
}
