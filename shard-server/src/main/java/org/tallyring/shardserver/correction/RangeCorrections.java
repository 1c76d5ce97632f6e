package org.tallyring.shardserver.correction;

import static org.tallyring.rpc.call.Blocking.await;

import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.DeleteRangeKeysRequest;
import org.tallyring.proto.internal.v1.DeleteRangeKeysResponse;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.KeysDeleted;
import org.tallyring.proto.internal.v1.ResetRangeSourceRequest;
import org.tallyring.proto.internal.v1.ResetRangeSourceResponse;
import org.tallyring.proto.internal.v1.SetRangeAttributesRequest;
import org.tallyring.proto.namespace.KeyDeletions;
import org.tallyring.proto.v1.CountedRows;
import org.tallyring.proto.v1.DeleteKeysRequest;
import org.tallyring.proto.v1.DeleteKeysResponse;
import org.tallyring.proto.v1.SetAttributesResponse;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.engine.KeyMatches;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.peer.RangeOwners;

/** Journals corrections in the ranges that this shard owns. Blocks. */
public final class RangeCorrections {

  private final ShardRanges ranges;
  private final RangeOwners owners;
  private final InstantSource clock;

  public RangeCorrections(ShardRanges ranges, RangeOwners owners, InstantSource clock) {
    this.ranges = ranges;
    this.owners = owners;
    this.clock = clock;
  }

  /** Journals and applies one range's part of a deletion. */
  public DeleteRangeKeysResponse delete(DeleteRangeKeysRequest request) {
    int rangeId = request.getRangeId();
    RangeHandle range = ranges.find(rangeId).orElseThrow(() -> owners.notOwner(rangeId));
    DeleteKeysRequest named =
        request.hasMetricKeys() ? KeyDeletions.keysOf(request.getMetricKeys()) : request.getKeys();
    KeysDeleted keys =
        KeysDeleted.newBuilder()
            .setNamespaceUid(request.getNamespaceUid())
            .addAllKeys(named.getKeysList())
            .setPrefix(named.getPrefix())
            .setMetric(request.getMetricKeys().getMetric())
            .setAcceptedAtMillis(clock.millis())
            .build();
    JournalEntry entry = JournalEntry.newBuilder().setKeysDeleted(keys).build();
    // A deletion reads no file, so only a query counts the heavy hitters that are on disk.
    CompletableFuture<@Nullable KeyMatches> found =
        range.read(engine -> engine.reads().matches(keys));
    // If the deadline stopped it, no retry could delete from a range whose read takes longer.
    KeyMatches matches =
        RangeOwners.served(
            rangeId,
            named.getDryRun()
                ? await(found)
                : Blocking.<@Nullable KeyMatches>toCompletion(() -> delete(range, entry, found)));
    return DeleteRangeKeysResponse.newBuilder()
        .setDeleted(
            DeleteKeysResponse.newBuilder()
                .setKeys(matches.count())
                .addAllExamples(matches.examples()))
        .build();
  }

  /** Deletes the keys even if their history is unreadable. */
  private static @Nullable KeyMatches delete(
      RangeHandle range, JournalEntry entry, CompletableFuture<@Nullable KeyMatches> found) {
    boolean read =
        Blocking.isDoneWithin(found, Blocking.FOREVER) && !found.isCompletedExceptionally();
    KeyMatches before = read ? found.resultNow() : null;
    return await(
        range.append(
            entry,
            engine ->
                before != null && before.count() > engine.lastDeleted().count()
                    ? before
                    : engine.lastDeleted()));
  }

  /** Journals and applies updates of attributes. */
  public SetAttributesResponse setAttributes(SetRangeAttributesRequest request) {
    int rangeId = request.getRangeId();
    RangeHandle range = ranges.find(rangeId).orElseThrow(() -> owners.notOwner(rangeId));
    AttributeWrites.checkPart(request, ranges.rangeCount());
    return RangeOwners.served(rangeId, await(range.setAttributes(request)));
  }

  /** Journals and applies one range's part of the reset of a source. */
  public ResetRangeSourceResponse reset(ResetRangeSourceRequest request) {
    int rangeId = request.getRangeId();
    RangeHandle range = ranges.find(rangeId).orElseThrow(() -> owners.notOwner(rangeId));
    JournalEntry entry = JournalEntry.newBuilder().setSourceReset(request.getReset()).build();
    Function<RangeEngine, List<CountedRows>> positions =
        engine -> engine.reads().countedRows(request.getReset());
    List<CountedRows> remaining =
        await(request.getDryRun() ? range.read(positions) : range.append(entry, positions));
    return ResetRangeSourceResponse.newBuilder()
        .addAllPositions(RangeOwners.served(rangeId, remaining))
        .build();
  }
}
