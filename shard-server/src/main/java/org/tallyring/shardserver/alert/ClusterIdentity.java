package org.tallyring.shardserver.alert;

/**
 * Names the sender of a webhook message. A restored copy signs with the original's secrets, and
 * often has its name, so only the id distinguishes the two.
 */
public record ClusterIdentity(String name, String id) {}
