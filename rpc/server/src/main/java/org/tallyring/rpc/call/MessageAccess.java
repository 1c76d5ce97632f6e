package org.tallyring.rpc.call;

import com.google.protobuf.Message;
import org.tallyring.proto.internal.v1.EncodedStreamRequest;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.v1.DeleteSnapshotRequest;
import org.tallyring.proto.v1.GetUsageRequest;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.rpc.authorization.Caller;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.authorization.SnapshotAccess;
import org.tallyring.rpc.authorization.UsageAccess;

/**
 * Authorizes gRPC requests. Every message is checked, because the messages of one stream may
 * address different namespaces.
 */
final class MessageAccess {

  private MessageAccess() {}

  /** Returns the request as its caller may make it, or throws. */
  static Message permitted(Call call, Message message) {
    if (!call.isAuthenticated()) {
      return message;
    }
    call.renew();
    Caller caller = call.caller();
    if (message instanceof DeleteSnapshotRequest delete) {
      return delete.toBuilder()
          .setName(SnapshotAccess.deletableBy(caller, delete.getName()))
          .build();
    }
    if (message instanceof GetUsageRequest usage) {
      return UsageAccess.permitted(caller, usage);
    }
    RequiredPermission permission = call.policy().permission();
    // For a record stream, the shard rejects the single batch and keeps the stream open.
    if (permission.dependsOnNamespace() && !(message instanceof EncodedStreamRequest)) {
      RequestNamespaces.each(message, RequestNamespaces.fallback(permission), call::require);
    }
    if (message instanceof RecordRequest request && caller.writesBlind(request.getNamespace())) {
      return Marks.blind(request);
    }
    return message instanceof RecordStreamRequest request ? markBlind(caller, request) : message;
  }

  /** The mark travels with each batch, because servers forward it under their own role. */
  private static RecordStreamRequest markBlind(Caller caller, RecordStreamRequest request) {
    RecordStreamRequest.Builder marked = request.toBuilder().clearTogether();
    if (caller.writesBlind(request.getBatch().getNamespace())) {
      marked.setBatch(Marks.blind(request.getBatch()));
    }
    request.getTogetherList().forEach(each -> marked.addTogether(markBlind(caller, each)));
    return marked.build();
  }
}
