package org.tallyring.shardserver.grpc.correction;

import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.DeleteRangeKeysRequest;
import org.tallyring.proto.internal.v1.DeleteRangeKeysResponse;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.KeysDeleted;
import org.tallyring.proto.v1.DeleteKeysResponse;
import org.tallyring.shardserver.engine.EngineHistory;
import org.tallyring.shardserver.engine.KeyMatches;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.grpc.peer.RangeOwners;
import org.tallyring.shardserver.ownership.OwnedRange;
import org.tallyring.shardserver.ownership.ShardRanges;

/** Deletes keys in the ranges that this shard owns. */
public final class RangeKeyDeletions {

  private final ShardRanges ranges;
  private final RangeOwners owners;
  private final InstantSource clock;

  /** Works on the ranges of this shard. */
  public RangeKeyDeletions(ShardRanges ranges, RangeOwners owners, InstantSource clock) {
    this.ranges = ranges;
    this.owners = owners;
    this.clock = clock;
  }

  /** Journals and applies one range's part of a deletion. */
  public CompletableFuture<DeleteRangeKeysResponse> delete(DeleteRangeKeysRequest request) {
    int rangeId = request.getRangeId();
    OwnedRange range = ranges.find(rangeId).orElseThrow(() -> owners.notOwner(rangeId));
    KeysDeleted keys =
        KeysDeleted.newBuilder()
            .setNamespaceUid(request.getNamespaceUid())
            .addAllKeys(request.getKeys().getKeysList())
            .setPrefix(request.getKeys().getPrefix())
            .setAcceptedAtMillis(clock.millis())
            .build();
    JournalEntry entry =
        JournalEntry.newBuilder()
            .setKeysDeleted(keys)
            .setStorageFormat(EngineHistory.FORMAT)
            .build();
    CompletableFuture<@Nullable KeyMatches> result =
        request.getKeys().getDryRun()
            ? range.read(engine -> engine.matches(keys))
            : range.append(entry, RangeEngine::lastDeleted);
    return result.thenApply(
        matches -> {
          if (matches == null) {
            throw RangeOwners.unavailable(rangeId);
          }
          return DeleteRangeKeysResponse.newBuilder()
              .setDeleted(
                  DeleteKeysResponse.newBuilder()
                      .setKeys(matches.count())
                      .addAllExamples(matches.examples()))
              .build();
        });
  }
}
