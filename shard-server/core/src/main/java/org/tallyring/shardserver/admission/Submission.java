package org.tallyring.shardserver.admission;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.engine.deduplication.RequestIdentity;

/**
 * A batch submitted to a range.
 *
 * @param sessionId the producer session; empty to disable deduplication
 * @param batch as received
 * @param namespace the definition of the batch's namespace
 * @param sender the caller that waits for the response
 * @param reply receives the response once, usually on the range's loop
 */
public record Submission(
    ByteString sessionId,
    ReceivedBatch batch,
    NamespaceDefinition namespace,
    Sender sender,
    Consumer<RecordStreamResponse> reply) {

  /** A batch whose sender never leaves. */
  public Submission(
      ByteString sessionId,
      ReceivedBatch batch,
      NamespaceDefinition namespace,
      Consumer<RecordStreamResponse> reply) {
    this(sessionId, batch, namespace, Sender.NEVER_LEAVES, reply);
  }

  public int bytes() {
    return batch.bytes().size();
  }

  /** The request that the batch is part of; null unless its session is a request id. */
  @Nullable RequestIdentity request() {
    return sessionId.isEmpty()
        ? null
        : RequestIdentity.of(namespace.getUid(), batch.requestFingerprint());
  }

  /** Whether a request went to this namespace, possibly before a restore replaced its counts. */
  boolean sharesNamespace(RequestIdentity known) {
    return known.namespaceUid() == namespace.getUid()
        || namespace.getFormerUidsList().contains(known.namespaceUid());
  }

  /** Whether the batch belongs to an attempt of a known request. */
  boolean isPartOf(RequestIdentity known) {
    return sharesNamespace(known)
        && (known.fingerprint() == batch.requestFingerprint()
            || known.fingerprint() == batch.otherRequestFingerprint());
  }

  /** The same batch under another definition of its namespace. */
  Submission in(NamespaceDefinition present) {
    return new Submission(sessionId, batch, present, sender, reply);
  }

  /**
   * A session id derived from this one and the namespace. Ranges store it, so it must not change.
   */
  ByteString namespacedSessionId() {
    return ByteString.copyFrom(
        Hashing.murmur3_128()
            .newHasher()
            .putLong(
                namespace.getFormerUidsCount() == 0
                    ? namespace.getUid()
                    : namespace.getFormerUids(0))
            .putBytes(sessionId.toByteArray())
            .hash()
            .asBytes());
  }

  /** The same batch in another session. The response names the original session. */
  Submission inSession(ByteString session) {
    return new Submission(
        session,
        batch,
        namespace,
        sender,
        response -> reply.accept(response.toBuilder().setSessionId(sessionId).build()));
  }

  /** The same submission, with another receiver of its response. */
  public Submission replyingTo(Consumer<RecordStreamResponse> receiver) {
    return new Submission(sessionId, batch, namespace, sender, receiver);
  }

  /** The same submission, with a step that runs before the response is sent. */
  public Submission beforeResponse(Runnable step) {
    return replyingTo(response -> {
      step.run();
      reply.accept(response);
    });
  }

  public void respond(RecordStreamResponse.Builder response) {
    reply.accept(
        response
            .setSessionId(sessionId)
            .setRangeId(batch.rangeId())
            .setSequence(batch.sequence())
            .build());
  }
}
