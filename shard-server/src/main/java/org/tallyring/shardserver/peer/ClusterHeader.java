package org.tallyring.shardserver.peer;

import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;

/**
 * Rejects the calls of another cluster's shards, which reach this one if it has taken over the
 * address of their peer. To them, that peer stays unreachable. Clients send no id.
 *
 * @param clusterId the id of this shard's cluster
 */
public record ClusterHeader(String clusterId) implements ServerInterceptor {
  private static final Metadata.Key<String> KEY =
      Metadata.Key.of("tallyring-peer-of", Metadata.ASCII_STRING_MARSHALLER);

  /** Adds the id to the calls of a channel. */
  public ClientInterceptor sender() {
    Metadata headers = new Metadata();
    headers.put(KEY, clusterId);
    return MetadataUtils.newAttachHeadersInterceptor(headers);
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String sent = headers.get(KEY);
    if (sent == null || sent.isEmpty() || clusterId.isEmpty() || sent.equals(clusterId)) {
      return next.startCall(call, headers);
    }
    call.close(
        Status.UNAVAILABLE.withDescription(
            "the shard at this address belongs to another cluster; check shard.host"),
        new Metadata());
    return new ServerCall.Listener<>() {};
  }
}
