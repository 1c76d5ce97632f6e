package org.tallyring.shardserver.quota;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.tallyring.proto.v1.NamespaceDefinition;

/** The quota of each namespace on this shard. Thread-safe. */
public final class Quotas {

  private final LongSupplier nanoTime;
  private final Map<Long, Quota> quotas = new ConcurrentHashMap<>();

  public Quotas(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  public Quota of(NamespaceDefinition namespace) {
    return of(namespace.getUid());
  }

  public Quota of(long namespaceUid) {
    Quota known = quotas.get(namespaceUid);
    return known == null
        ? quotas.computeIfAbsent(namespaceUid, absent -> new Quota(nanoTime))
        : known;
  }

  /** Removes a range that has left this shard from all quotas. */
  public void release(Object range) {
    quotas.values().forEach(quota -> quota.release(range));
  }

  /** Removes the quota of a deleted namespace. */
  public void remove(long uid) {
    quotas.remove(uid);
  }
}
