package org.tallyring.shardserver.grpc.namespace;

import io.grpc.Status.Code;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RangeDeliveries;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.DeleteWebhookResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.ListWebhooksResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.SetWebhookResponse;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.proto.v1.WebhookState;
import org.tallyring.shardserver.alert.WebhookSecret;
import org.tallyring.shardserver.alert.WebhookVersions;
import org.tallyring.shardserver.coordination.DeliveryStore;
import org.tallyring.shardserver.grpc.peer.Calls;

/** Sets, deletes and lists the webhooks of namespaces. */
public final class WebhookEditor {

  private final NamespaceEditor namespaces;
  private final NamespaceDirectory directory;
  private final DeliveryStore deliveries;
  private final InstantSource clock;

  public WebhookEditor(
      NamespaceEditor namespaces,
      NamespaceDirectory directory,
      DeliveryStore deliveries,
      InstantSource clock) {
    this.namespaces = namespaces;
    this.directory = directory;
    this.deliveries = deliveries;
    this.clock = clock;
  }

  /** Adds a webhook, or replaces the webhook with the same name. */
  public CompletableFuture<SetWebhookResponse> set(SetWebhookRequest request) {
    Webhook wanted = request.getWebhook();
    WebhookChecks.checkOverlap(request);
    long now = clock.millis();
    return namespaces
        .change(
            nameOf(request.getNamespace()),
            stored -> {
              int index = indexOf(stored, wanted.getName());
              Webhook before = index < 0 ? null : stored.getWebhooks(index);
              Webhook next = WebhookVersions.set(request, before, now);
              NamespaceDefinition.Builder changed = stored.toBuilder();
              if (before == null) {
                changed.addWebhooks(next);
              } else {
                changed.setWebhooks(index, next);
              }
              WebhookChecks.check(changed.build());
              WebhookChecks.checkRules(next, stored);
              return changed.build();
            })
        .thenCombine(
            Calls.mapStoreFailure(deliveries.signingKey()),
            (stored, key) ->
                SetWebhookResponse.newBuilder()
                    .setNamespace(stored)
                    .setSecret(
                        WebhookSecret.of(
                                key,
                                stored.getUid(),
                                stored.getWebhooks(indexOf(stored, wanted.getName())))
                            .text())
                    .build());
  }

  public CompletableFuture<DeleteWebhookResponse> delete(String namespace, String name) {
    return namespaces
        .change(
            nameOf(namespace),
            stored -> {
              int index = indexOf(stored, name);
              if (index < 0) {
                throw Errors.of(
                    Code.NOT_FOUND,
                    ErrorReason.ERROR_REASON_BAD_WEBHOOK,
                    "webhook " + name + " does not exist in the namespace");
              }
              return stored.toBuilder().removeWebhooks(index).build();
            })
        .thenApply(stored -> DeleteWebhookResponse.newBuilder().setNamespace(stored).build());
  }

  /** Lists a namespace's webhooks with their delivery status. */
  public CompletableFuture<ListWebhooksResponse> list(String namespace) {
    return directory
        .find(namespace, List.of())
        .thenCombine(
            Calls.mapStoreFailure(deliveries.all()),
            (found, ranges) -> {
              ListWebhooksResponse.Builder response = ListWebhooksResponse.newBuilder();
              for (Webhook webhook : found.getWebhooksList()) {
                response.addWebhooks(state(webhook, ofWebhook(ranges, found.getUid(), webhook)));
              }
              return response.build();
            });
  }

  private static List<WebhookDelivery> ofWebhook(
      List<RangeDeliveries> ranges, long namespaceUid, Webhook webhook) {
    List<WebhookDelivery> found = new ArrayList<>();
    for (RangeDeliveries range : ranges) {
      for (WebhookDelivery each : range.getWebhooksList()) {
        if (each.getNamespaceUid() == WebhookSecret.originUid(namespaceUid, webhook)
            && each.getWebhook().equals(webhook.getName())) {
          found.add(each);
        }
      }
    }
    return found;
  }

  private static WebhookState state(Webhook webhook, List<WebhookDelivery> ranges) {
    WebhookState.Builder state = WebhookState.newBuilder().setWebhook(webhook);
    for (WebhookDelivery range : ranges) {
      state.setDelivered(state.getDelivered() + range.getDelivered());
      state.setGivenUp(state.getGivenUp() + range.getGivenUp());
      long since = range.getFailingSinceMillis();
      if (since > 0
          && (state.getFailingSinceMillis() == 0 || since < state.getFailingSinceMillis())) {
        state.setFailingSinceMillis(since).setFailure(range.getFailure());
      }
    }
    return state.build();
  }

  private static String nameOf(String namespace) {
    return namespace.isEmpty() ? Namespaces.DEFAULT : namespace;
  }

  private static int indexOf(NamespaceDefinition namespace, String webhook) {
    return namespace.getWebhooksList().stream().map(Webhook::getName).toList().indexOf(webhook);
  }
}
