package org.tallyring.shardserver.engine.layer;

/** Names a label that was over its cardinality limit when a batch was accepted. */
public record LabelOverflow(String namespace, String metric, String label, long acceptedAtMillis) {}
