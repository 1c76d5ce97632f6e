package org.tallyring.shardserver.admin;

import com.google.common.collect.Lists;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.DiskUsage;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetUsageRequest;
import org.tallyring.proto.v1.GetUsageResponse;
import org.tallyring.proto.v1.KindUsage;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceUsage;
import org.tallyring.proto.v1.ShardUsage;
import org.tallyring.proto.v1.Task;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.read.ShardFanOut;

/**
 * Builds the usage report in two rounds, which bounds every message: the shards first return one
 * total per namespace, and then the kinds of only the largest namespaces.
 */
public final class UsageReports {

  private static final int DEFAULT_LIMIT = 20;
  private static final int MAX_LIMIT = 100;
  private static final long TIMEOUT_SECONDS = 3;

  private final String shardId;
  private final ClusterWatch watch;
  private final LocalUsage local;
  private final PeerChannels peers;
  private final RegisteredBookies bookies;
  private final InstantSource clock;

  public UsageReports(
      String shardId,
      ClusterWatch watch,
      LocalUsage local,
      PeerChannels peers,
      RegisteredBookies bookies,
      InstantSource clock) {
    this.shardId = shardId;
    this.watch = watch;
    this.local = local;
    this.peers = peers;
    this.bookies = bookies;
    this.clock = clock;
  }

  public CompletableFuture<GetUsageResponse> read(GetUsageRequest request) {
    if (request.getLocalOnly()) {
      return local.read(selected(request), request.getByKind());
    }
    int limit = request.hasLimit() ? request.getLimit() : DEFAULT_LIMIT;
    if (limit < 1 || limit > MAX_LIMIT) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER, "limit", limit, "1.." + MAX_LIMIT);
    }
    boolean wholeCluster = request.getNamespacesCount() == 0;
    if (!wholeCluster && selected(request).isEmpty()) {
      throw NamespaceDirectory.namespaceNotFound(request.getNamespaces(0));
    }

    CompletableFuture<GetUsageResponse.Builder> report =
        collect(watch.view().members().keySet(), request.toBuilder().clearByKind())
            .thenCompose(totals -> detail(totals, limit));
    return wholeCluster
        ? report.thenCombine(storage(), (all, storage) -> all.mergeFrom(storage).build())
        : report.thenApply(all -> all.clearShards().clearRejections().build());
  }

  private List<NamespaceDefinition> selected(GetUsageRequest request) {
    Set<String> names = Set.copyOf(request.getNamespacesList());
    NamespaceCatalog all = watch.view().namespaces();
    return names.isEmpty()
        ? all.unsorted()
        : names.stream().flatMap(name -> Stream.ofNullable(all.get(name))).toList();
  }

  private CompletableFuture<GetUsageResponse.Builder> detail(
      GetUsageResponse.Builder totals, int limit) {
    List<NamespaceUsage> all = UsageSums.namespaces(totals.getNamespacesList().stream());
    List<NamespaceUsage> largest =
        UsageSums.namespaces(
            all.stream()
                .sorted(
                    Comparator.comparing(
                        each -> -Math.max(each.getHeapBytes(), each.getDiskBytes())))
                .limit(limit));
    if (largest.isEmpty()) {
      // A second round without names would select every namespace.
      throw ShardFanOut.incomplete(0, watch.view().ranges().size());
    }
    GetUsageRequest.Builder request = GetUsageRequest.newBuilder().setByKind(true);
    largest.forEach(each -> request.addNamespaces(each.getNamespace()));

    return collect(responders(totals), request)
        .thenApply(report -> {
          List<KindUsage> kinds = UsageSums.kinds(report.getKindsList().stream());
          Set<Integer> included = new TreeSet<>(report.getRangeIdsList());
          included.retainAll(Set.copyOf(totals.getRangeIdsList()));
          Set<String> missing = new TreeSet<>(watch.view().members().keySet());
          watch.view().ranges().forEach(range -> missing.add(range.getOwner()));
          missing.remove("");
          missing.removeAll(responders(report));

          return report
              .clearKinds()
              .clearRangeIds()
              .addAllKinds(kinds)
              .addAllNamespaces(largest)
              .setNamespacesOmitted(all.size() - largest.size())
              .addAllMissingShards(missing)
              .setRangesTotal(watch.view().ranges().size())
              .setRangesIncluded(included.size());
        });
  }

  private static Set<String> responders(GetUsageResponse.Builder parts) {
    return parts.getShardsList().stream().map(ShardUsage::getShard).collect(Collectors.toSet());
  }

  /** Concatenates the parts of those shards that respond. */
  private CompletableFuture<GetUsageResponse.Builder> collect(
      Set<String> shardIds, GetUsageRequest.Builder request) {
    var parts = CompletableFuture.completedFuture(GetUsageResponse.newBuilder());
    for (Member shard : new TreeMap<>(watch.view().members()).values()) {
      if (shardIds.contains(shard.getId())) {
        var part = query(shard, request.setLocalOnly(true).build());
        parts = parts.thenCombine(part, GetUsageResponse.Builder::mergeFrom);
      }
    }
    return parts;
  }

  private CompletableFuture<GetUsageResponse> query(Member shard, GetUsageRequest request) {
    if (shard.getId().equals(shardId)) {
      return read(request);
    }
    return peers
        .call(shard, AdminServiceGrpc.getGetUsageMethod(), request, TIMEOUT_SECONDS)
        .exceptionally(failure -> GetUsageResponse.getDefaultInstance());
  }

  private CompletableFuture<GetUsageResponse> storage() {
    GetUsageResponse.Builder storage = GetUsageResponse.newBuilder();
    long backupMillis =
        watch.view().maintenance().getLastMillisOrDefault(Task.TASK_BACKUP_VALUE, 0);
    if (backupMillis != 0) {
      storage.setBackupAgeSeconds(Math.max(0, clock.millis() - backupMillis) / 1_000);
    }
    return bookies
        .list()
        .thenCompose(all ->
            bookies
                .disks(all)
                .thenApply(disks -> Lists.transform(all, bookie -> usage(bookie.getId(), disks))))
        .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .handle(
            (disks, failure) -> storage.addAllDisks(failure == null ? disks : List.of()).build());
  }

  private static DiskUsage usage(String bookie, Map<String, DiskSpace> disks) {
    DiskUsage.Builder usage = DiskUsage.newBuilder().setBookie(bookie);
    DiskSpace disk = disks.get(bookie);
    return disk == null
        ? usage.build()
        : usage.setFreeBytes(disk.freeBytes()).setTotalBytes(disk.totalBytes()).build();
  }
}
