package org.tallyring.shardserver.engine.deduplication;

import java.util.HashMap;
import java.util.Map;
import org.tallyring.proto.v1.GetSourcePositionsRequest;

/**
 * Lets one import at a time compare its files with those of a namespace. A lock is a lease, which
 * is not journaled: its holder renews it, also with a new owner of the range. Not thread-safe.
 */
public final class ImportLocks {

  private static final long LEASE_NANOS = 10_000_000_000L;
  private static final int MAX_LOCKS = 10_000;

  private record Lease(long holder, long renewedNanos) {}

  private final Map<String, Lease> leases = new HashMap<>();

  /** Takes, renews or releases a lock. Returns false if the caller has to wait. */
  public boolean update(GetSourcePositionsRequest request, long nowNanos) {
    leases.values().removeIf(lease -> nowNanos - lease.renewedNanos > LEASE_NANOS);
    Lease held = leases.get(request.getNamespace());
    if (held == null ? leases.size() == MAX_LOCKS : held.holder != request.getLockHolder()) {
      return false;
    }
    if (request.getUnlock()) {
      leases.remove(request.getNamespace());
    } else {
      leases.put(request.getNamespace(), new Lease(request.getLockHolder(), nowNanos));
    }
    return true;
  }
}
