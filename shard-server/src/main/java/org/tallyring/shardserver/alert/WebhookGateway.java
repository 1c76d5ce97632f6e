package org.tallyring.shardserver.alert;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.PauseWebhookRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.TestWebhookResponse;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.rpc.call.Blocking;

/**
 * Sends all webhook messages of a shard, and shares a receiver's {@code Retry-After} among the
 * ranges of all shards. A shard that misses the notice learns of the pause from the receiver.
 * Thread-safe.
 */
public final class WebhookGateway implements WebhookSender, AutoCloseable {

  /** A REST request times out after 10 s. */
  private static final Duration TEST_TIMEOUT = Duration.ofSeconds(8);

  private record Id(long originUid, String webhook, int revision) {}

  private final ClusterIdentity cluster;
  private final Supplier<WebhookSender> senders;
  private final LongSupplier nanos;
  private final Consumer<PauseWebhookRequest> otherShards;
  private final Map<Id, Long> pausedUntilNanos = new ConcurrentHashMap<>();

  /** Created lazily, for the first message. */
  private @Nullable WebhookSender sender;

  /**
   * Starts no thread before the first message.
   *
   * @param otherShards passes a pause to their {@link #pause}, without blocking
   */
  public WebhookGateway(
      ClusterIdentity cluster,
      String shardId,
      InstantSource clock,
      LongSupplier nanos,
      Consumer<PauseWebhookRequest> otherShards) {
    this(cluster, () -> new HttpSender(clock, shardId + "-webhooks"), nanos, otherShards);
  }

  WebhookGateway(
      ClusterIdentity cluster,
      Supplier<WebhookSender> senders,
      LongSupplier nanos,
      Consumer<PauseWebhookRequest> otherShards) {
    this.cluster = cluster;
    this.senders = senders;
    this.nanos = nanos;
    this.otherShards = otherShards;
  }

  ClusterIdentity cluster() {
    return cluster;
  }

  private synchronized WebhookSender sender() {
    if (sender == null) {
      sender = senders.get();
    }
    return sender;
  }

  @Override
  public CompletableFuture<Void> send(WebhookTarget target, WebhookMessage message) {
    return sender()
        .send(target, message)
        .whenComplete((accepted, failure) -> {
          if (failure != null
              && Errors.unwrap(failure) instanceof DeliveryException rejection
              && rejection.retryAfter().toMillis() > 0) {
            PauseWebhookRequest pause =
                PauseWebhookRequest.newBuilder()
                    .setNamespaceUid(target.originUid())
                    .setWebhook(target.webhook().getName())
                    .setRevision(target.webhook().getRevision())
                    .setMillis(rejection.retryAfter().toMillis())
                    .build();
            pause(pause);
            otherShards.accept(pause);
          }
        });
  }

  /** Holds back the messages to a webhook. */
  public void pause(PauseWebhookRequest pause) {
    long now = nanos.getAsLong();
    pausedUntilNanos.values().removeIf(until -> until - now <= 0);
    pausedUntilNanos.merge(
        new Id(pause.getNamespaceUid(), pause.getWebhook(), pause.getRevision()),
        now + TimeUnit.MILLISECONDS.toNanos(Math.min(pause.getMillis(), MAX_PAUSE.toMillis())),
        (one, other) -> one - other > 0 ? one : other);
  }

  @Override
  public Duration pauseOf(WebhookTarget target) {
    Long until =
        pausedUntilNanos.get(
            new Id(target.originUid(), target.webhook().getName(), target.webhook().getRevision()));
    return Duration.ofNanos(until == null ? 0 : Math.max(0, until - nanos.getAsLong()));
  }

  /**
   * Makes one attempt to deliver a test message, and blocks. It does not count in the webhook's
   * status.
   */
  public TestWebhookResponse test(
      NamespaceDefinition namespace, Webhook webhook, ByteString signingKey, long nowMillis) {
    WebhookTarget target =
        new WebhookTarget(
            namespace.getName(),
            WebhookSecret.originUid(namespace.getUid(), webhook),
            webhook,
            signingKey);
    Duration pause = pauseOf(target);
    if (!pause.isZero()) {
      return failed(
          "not sent: the receiver's Retry-After ends in " + (pause.toSeconds() + 1) + " s");
    }
    // The attempt outlasts the wait, because a late Retry-After still counts.
    CompletableFuture<Void> sent =
        send(target, WebhookMessage.test(cluster, namespace.getName(), webhook, nowMillis));
    if (!Blocking.isDoneWithin(sent, TEST_TIMEOUT)) {
      return failed("no response within " + TEST_TIMEOUT.toSeconds() + " s");
    }
    if (!sent.isCompletedExceptionally()) {
      return TestWebhookResponse.newBuilder().setDelivered(true).build();
    }
    Throwable cause = sent.exceptionNow();
    // Unlike for an alert, a 410 suspends nothing.
    return failed(
        cause instanceof DeliveryException rejection && rejection.isGone()
            ? "status 410"
            : DeliveryException.reasonOf(cause));
  }

  private static TestWebhookResponse failed(String reason) {
    return TestWebhookResponse.newBuilder().setFailure(reason).build();
  }

  @Override
  public synchronized void close() {
    if (sender instanceof HttpSender http) {
      http.close();
    }
  }
}
