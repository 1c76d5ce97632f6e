package org.tallyring.shardserver.ownership.quota;

import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.tallyring.proto.v1.NamespaceDefinition;

/** What the namespaces ask of this shard and hold here. Thread-safe. */
public final class Quotas {

  private final LongSupplier nanoTime;
  private final Map<Long, Quota> quotas = new ConcurrentHashMap<>();

  /** Nobody has asked for anything yet. */
  public Quotas(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** That of a namespace. */
  public Quota of(NamespaceDefinition namespace) {
    return of(namespace.getUid());
  }

  /** That of the namespace of a uid. */
  public Quota of(long namespaceUid) {
    Quota known = quotas.get(namespaceUid);
    return known == null
        ? quotas.computeIfAbsent(namespaceUid, absent -> new Quota(nanoTime))
        : known;
  }

  /** A range is not here any more. */
  public void letGo(Object range) {
    quotas.values().forEach(quota -> quota.letGo(range));
  }

  /** Forgets all namespaces but these. */
  public void keep(Collection<NamespaceDefinition> namespaces) {
    quotas
        .keySet()
        .retainAll(
            namespaces.stream().map(NamespaceDefinition::getUid).collect(Collectors.toSet()));
  }
}
