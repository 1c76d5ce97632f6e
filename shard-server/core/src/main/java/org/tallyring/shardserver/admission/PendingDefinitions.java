package org.tallyring.shardserver.admission;

import java.util.HashMap;
import java.util.Map;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.EngineReads;

/**
 * Tracks the applied and queued namespace definitions in one ownership term of a range. Not
 * thread-safe.
 */
final class PendingDefinitions {

  private final EngineReads engine;

  /** The newest definition queued in this term, by namespace uid. */
  private final Map<Long, NamespaceDefinition> queued = new HashMap<>();

  /** Maps the uid of a namespace that a restore replaced to the definition of its replacement. */
  private final Map<Long, NamespaceDefinition> successors = new HashMap<>();

  PendingDefinitions(EngineReads engine) {
    this.engine = engine;
    engine.definitions().forEach(this::noteSuccessor);
  }

  private void noteSuccessor(NamespaceDefinition namespace) {
    if (namespace.getReplacesUid() != 0) {
      successors.put(namespace.getReplacesUid(), namespace);
    }
  }

  /** Whether neither this revision nor a newer one is applied or queued. */
  boolean isNewer(NamespaceDefinition namespace) {
    return namespace.getRevision() > revision(namespace.getUid());
  }

  /** Later batches are validated by a queued definition, even if they come with an older one. */
  void queued(NamespaceDefinition namespace) {
    if (isNewer(namespace)) {
      queued.put(namespace.getUid(), namespace);
      noteSuccessor(namespace);
    }
  }

  void deleted(long namespaceUid) {
    queued.remove(namespaceUid);
  }

  /** Whether the range holds anything of a namespace, or is about to. */
  boolean concerns(long namespaceUid) {
    return revision(namespaceUid) != EngineReads.UNDEFINED || engine.restoredUpTo(namespaceUid) > 0;
  }

  /** The newest applied or pending revision of a namespace's definition. */
  private long revision(long namespaceUid) {
    NamespaceDefinition newest = queued.get(namespaceUid);
    long applied = engine.definitionRevision(namespaceUid);
    return newest == null ? applied : Math.max(applied, newest.getRevision());
  }

  /**
   * Resolves a definition to that of its restored replacement, which the forwarding shard may not
   * have seen yet.
   */
  NamespaceDefinition present(NamespaceDefinition candidate) {
    NamespaceDefinition present = candidate;
    for (NamespaceDefinition next = successors.get(present.getUid());
        next != null;
        next = successors.get(present.getUid())) {
      present = next;
    }
    return present;
  }

  /**
   * The definition that will be in effect when a batch admitted now is applied: its own, unless a
   * newer one is applied or pending. Rows must be validated against the strategy that will count
   * them.
   */
  NamespaceDefinition inEffect(NamespaceDefinition candidate) {
    NamespaceDefinition newest = candidate;
    NamespaceDefinition waiting = queued.get(candidate.getUid());
    if (waiting != null && waiting.getRevision() > newest.getRevision()) {
      newest = waiting;
    }
    NamespaceDefinition applied = engine.definition(candidate.getUid());
    return applied != null && applied.getRevision() > newest.getRevision() ? applied : newest;
  }
}
