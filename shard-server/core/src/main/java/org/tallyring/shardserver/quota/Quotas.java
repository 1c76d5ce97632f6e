package org.tallyring.shardserver.quota;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.tallyring.proto.internal.v1.NamespaceUse;
import org.tallyring.proto.internal.v1.TellUseRequest;
import org.tallyring.proto.internal.v1.TellUseResponse;
import org.tallyring.proto.internal.v1.UseVersion;
import org.tallyring.proto.v1.NamespaceDefinition;

/** The quota of each namespace on this shard. Thread-safe. */
public final class Quotas {

  /** Swaps a metric whose keys have a mean length. */
  public interface SwapListener {
    void swap(NamespaceDefinition namespace, String metric, int keyBytes);
  }

  private record Report(long uid, long number, NamespaceUse use) {}

  private final LongSupplier nanoTime;
  private final Map<Long, NamespaceQuota> quotas = new ConcurrentHashMap<>();
  private final Set<Long> changed = ConcurrentHashMap.newKeySet();
  private final long process;
  private volatile SwapListener swaps = (namespace, metric, keyBytes) -> {};

  /** The latest report of each namespace, by uid and by number. Guarded by this. */
  private final Map<Long, Report> reports = new HashMap<>();

  private final NavigableMap<Long, Report> sequence = new TreeMap<>();
  private long lastNumber;
  private UseVersion lastUpdate = UseVersion.getDefaultInstance();

  /** Creates empty quotas. Peers recognize a restart by the random {@code process} id. */
  public Quotas(LongSupplier nanoTime, long process) {
    this.process = process;
    this.nanoTime = nanoTime;
  }

  /** Sets the receiver of {@link #requestSwap}. It must not block. */
  public void onSwapRequest(SwapListener listener) {
    swaps = listener;
  }

  /** Requests the {@code when_full} swap of a metric. */
  public void requestSwap(NamespaceDefinition namespace, String metric, int keyBytes) {
    swaps.swap(namespace, metric, keyBytes);
  }

  public long process() {
    return process;
  }

  public NamespaceQuota of(NamespaceDefinition namespace) {
    return of(namespace.getUid());
  }

  public NamespaceQuota of(long namespaceUid) {
    NamespaceQuota known = quotas.get(namespaceUid);
    return known == null
        ? quotas.computeIfAbsent(
            namespaceUid, uid -> new NamespaceQuota(nanoTime, () -> changed.add(uid)))
        : known;
  }

  /** Removes a range that has left this shard from all quotas. */
  public void release(Object range) {
    quotas.values().forEach(quota -> quota.release(range));
  }

  /** Removes the quota of a deleted namespace. */
  public synchronized void remove(long uid) {
    quotas.remove(uid);
    changed.remove(uid);
    Report last = reports.remove(uid);
    if (last != null) {
      sequence.remove(last.number);
    }
  }

  /** Applies the other shards' usage, if the request has it, and returns this shard's changes. */
  public synchronized TellUseResponse exchange(TellUseRequest request) {
    TellUseResponse.Builder response = changesSince(request.getSince()).toBuilder();
    if (request.hasUpdate()) {
      response.setPreviousUpdate(lastUpdate);
      lastUpdate = request.getUpdate();
      request.getOthersMap().forEach((uid, sum) -> of(uid).setPeerUsage(sum));
    }
    return response.build();
  }

  /** Returns the usage that has changed after a version. Visits no idle namespace. */
  public synchronized TellUseResponse changesSince(UseVersion since) {
    for (long uid : List.copyOf(changed)) {
      changed.remove(uid);
      Report next = new Report(uid, ++lastNumber, of(uid).report());
      Report last = reports.put(uid, next);
      sequence.put(next.number, next);
      if (last != null) {
        sequence.remove(last.number);
      }
    }
    TellUseResponse.Builder response = TellUseResponse.newBuilder();
    response.getVersionBuilder().setProcess(process).setNumber(lastNumber);
    long after = since.getProcess() == process ? since.getNumber() : 0;
    sequence
        .tailMap(after, false)
        .values()
        .forEach(each -> response.putChanges(each.uid, each.use));
    return response.build();
  }
}
