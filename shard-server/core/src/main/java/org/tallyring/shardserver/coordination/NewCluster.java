package org.tallyring.shardserver.coordination;

import com.google.protobuf.ByteString;
import java.security.SecureRandom;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.topology.hash.KeyHash;

/** The initial state of a cluster, shared by all coordination implementations. */
public final class NewCluster {

  private static final String DEFAULT_METRIC = "clicks";
  private static final int SIGNING_KEY_BYTES = 32;

  private NewCluster() {}

  public static ClusterConfig configuration(int rangeCount) {
    return ClusterConfig.newBuilder().setRangeCount(rangeCount).setHashName(KeyHash.NAME).build();
  }

  /** Adds a random id, unless the configuration has one. */
  public static ClusterConfig withId(ClusterConfig config) {
    return config.getId().isEmpty()
        ? config.toBuilder().setId("%016x".formatted(new SecureRandom().nextLong())).build()
        : config;
  }

  /** Rejects a cluster whose key hash differs from this process's. */
  public static void requireSameHash(String clusterName, ClusterConfig config) {
    if (!config.getHashName().equals(KeyHash.NAME)) {
      throw new IllegalStateException(
          "hash of cluster "
              + clusterName
              + ": "
              + config.getHashName()
              + " (expected: "
              + KeyHash.NAME
              + ")");
    }
  }

  /** The namespace that every cluster starts with. */
  public static NamespaceDefinition defaultNamespace() {
    return NamespaceDefinition.newBuilder()
        .setName(Namespaces.DEFAULT)
        .addMetrics(MetricDefinition.newBuilder().setName(DEFAULT_METRIC))
        .setUid(new SecureRandom().nextLong())
        .setRevision(1)
        .setEventIdHorizonMillis(Namespaces.NEW_EVENT_ID_HORIZON_MILLIS)
        .build();
  }

  /** A random key of the same length as an HMAC-SHA256 output. */
  public static ByteString signingKey() {
    byte[] key = new byte[SIGNING_KEY_BYTES];
    new SecureRandom().nextBytes(key);
    return ByteString.copyFrom(key);
  }
}
