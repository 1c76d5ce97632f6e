package org.tallyring.shardserver.admin;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.common.collect.Lists;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.DiskUsage;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetUsageRequest;
import org.tallyring.proto.v1.GetUsageResponse;
import org.tallyring.proto.v1.KindUsage;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceUsage;
import org.tallyring.proto.v1.ShardUsage;
import org.tallyring.proto.v1.Task;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.peer.ShardParts;
import org.tallyring.shardserver.read.ShardFanOut;

/**
 * Builds the usage report in two rounds, which bounds every message: the shards first return one
 * total per namespace, and then the kinds of only the largest namespaces. Blocks.
 */
public final class UsageReports {

  private static final int DEFAULT_LIMIT = 20;
  private static final int MAX_LIMIT = 100;
  private static final long TIMEOUT_SECONDS = 3;

  private final ClusterWatch watch;
  private final LocalUsage local;

  private final RegisteredBookies bookies;
  private final InstantSource clock;

  public UsageReports(
      ClusterWatch watch, LocalUsage local, RegisteredBookies bookies, InstantSource clock) {

    this.watch = watch;
    this.local = local;

    this.bookies = bookies;
    this.clock = clock;
  }

  public GetUsageResponse part(GetUsageRequest request) {
    return local.read(selected(request), request.getByKind());
  }

  public GetUsageResponse merge(
      GetUsageRequest request, ShardParts<GetUsageRequest, GetUsageResponse> parts) {
    int limit = request.hasLimit() ? request.getLimit() : DEFAULT_LIMIT;
    if (limit < 1 || limit > MAX_LIMIT) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER, "limit", limit, "1.." + MAX_LIMIT);
    }
    boolean wholeCluster = request.getNamespacesCount() == 0;
    if (!wholeCluster && selected(request).isEmpty()) {
      throw NamespaceDirectory.namespaceNotFound(request.getNamespaces(0));
    }

    var storage = wholeCluster ? Blocking.fork(this::storage) : null;
    GetUsageResponse.Builder totals = collect(parts, id -> true, request.toBuilder().clearByKind());
    GetUsageResponse.Builder report = detail(parts, totals, limit);
    return storage == null
        ? report.clearShards().clearRejections().build()
        : report.mergeFrom(await(storage)).build();
  }

  private List<NamespaceDefinition> selected(GetUsageRequest request) {
    Set<String> names = Set.copyOf(request.getNamespacesList());
    NamespaceCatalog all = watch.view().namespaces();
    return names.isEmpty()
        ? all.unsorted()
        : names.stream().flatMap(name -> Stream.ofNullable(all.get(name))).toList();
  }

  private GetUsageResponse.Builder detail(
      ShardParts<GetUsageRequest, GetUsageResponse> parts,
      GetUsageResponse.Builder totals,
      int limit) {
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

    GetUsageResponse.Builder report = collect(parts, responders(totals)::contains, request);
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
  }

  private static Set<String> responders(GetUsageResponse.Builder parts) {
    return parts.getShardsList().stream().map(ShardUsage::getShard).collect(Collectors.toSet());
  }

  /** Concatenates the parts of those shards that respond. */
  private static GetUsageResponse.Builder collect(
      ShardParts<GetUsageRequest, GetUsageResponse> parts,
      Predicate<String> shardIds,
      GetUsageRequest.Builder request) {
    GetUsageResponse.Builder all = GetUsageResponse.newBuilder();
    parts
        .from(shardIds, request.build(), TIMEOUT_SECONDS, failure -> null)
        .values()
        .forEach(all::mergeFrom);
    return all;
  }

  private GetUsageResponse storage() {
    GetUsageResponse.Builder storage = GetUsageResponse.newBuilder();
    long backupMillis =
        watch.view().maintenance().getLastMillisOrDefault(Task.TASK_BACKUP_VALUE, 0);
    if (backupMillis != 0) {
      storage.setBackupAgeSeconds(Math.max(0, clock.millis() - backupMillis) / 1_000);
    }
    List<DiskUsage> disks =
        Blocking.awaitOr(
            Blocking.fork(this::disks), Duration.ofSeconds(TIMEOUT_SECONDS), List.of());
    return storage.addAllDisks(disks).build();
  }

  private List<DiskUsage> disks() {
    List<Bookie> all = await(bookies.list());
    Map<String, DiskSpace> disks = await(bookies.disks(all));
    return Lists.transform(all, bookie -> usage(bookie.getId(), disks));
  }

  private static DiskUsage usage(String bookie, Map<String, DiskSpace> disks) {
    DiskUsage.Builder usage = DiskUsage.newBuilder().setBookie(bookie);
    DiskSpace disk = disks.get(bookie);
    return disk == null
        ? usage.build()
        : usage.setFreeBytes(disk.freeBytes()).setTotalBytes(disk.totalBytes()).build();
  }
}
