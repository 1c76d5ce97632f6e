package org.tallyring.shardserver.namespace;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RangeDeliveries;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.DeleteWebhookRequest;
import org.tallyring.proto.v1.DeleteWebhookResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.ListWebhooksRequest;
import org.tallyring.proto.v1.ListWebhooksResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.SetWebhookResponse;
import org.tallyring.proto.v1.TestWebhookRequest;
import org.tallyring.proto.v1.TestWebhookResponse;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.proto.v1.WebhookState;
import org.tallyring.shardserver.alert.WebhookGateway;
import org.tallyring.shardserver.alert.WebhookSecret;
import org.tallyring.shardserver.alert.WebhookVersions;
import org.tallyring.shardserver.coordination.DeliveryStore;

/** Sets, deletes, tests and lists the webhooks of namespaces. Blocks. */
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
  public SetWebhookResponse set(SetWebhookRequest request) {
    WebhookChecks.checkSecret(request);
    ByteString key = await(deliveries.signingKey());
    NamespaceDefinition stored =
        namespaces.change(nameOf(request.getNamespace()), each -> withWebhook(each, request, key));
    Webhook webhook = stored.getWebhooks(indexOf(stored, request.getWebhook().getName()));
    return SetWebhookResponse.newBuilder()
        .setNamespace(stored)
        .setSecret(WebhookSecret.of(key, stored.getUid(), webhook).text())
        .build();
  }

  private NamespaceDefinition withWebhook(
      NamespaceDefinition stored, SetWebhookRequest request, ByteString key) {
    int index = indexOf(stored, request.getWebhook().getName());
    Webhook before = index < 0 ? null : stored.getWebhooks(index);
    Optional<WebhookSecret> supplied =
        WebhookSecret.parse(request.getSecret())
            .filter(secret ->
                before == null
                    || !secret
                        .text()
                        .equals(WebhookSecret.of(key, stored.getUid(), before).text()));
    Webhook next =
        supplied.isEmpty()
            ? WebhookVersions.set(request, before, clock.millis())
            : WebhookVersions.set(
                    request.toBuilder().setNewSecret(true).build(), before, clock.millis())
                .toBuilder()
                .setEncryptedSecret(supplied.get().encrypt(key))
                .build();
    NamespaceDefinition changed =
        (before == null
                ? stored.toBuilder().addWebhooks(next)
                : stored.toBuilder().setWebhooks(index, next))
            .build();
    WebhookChecks.check(changed);
    if (before == null || !before.getRulesList().equals(next.getRulesList())) {
      WebhookChecks.checkRules(next, stored);
    }
    return changed;
  }

  public DeleteWebhookResponse delete(DeleteWebhookRequest request) {
    NamespaceDefinition changed =
        namespaces.change(
            nameOf(request.getNamespace()),
            stored ->
                stored.toBuilder().removeWebhooks(existing(stored, request.getName())).build());
    return DeleteWebhookResponse.newBuilder().setNamespace(changed).build();
  }

  private static int existing(NamespaceDefinition namespace, String name) {
    int index = indexOf(namespace, name);
    if (index < 0) {
      throw Errors.of(
          Code.NOT_FOUND,
          ErrorReason.ERROR_REASON_BAD_WEBHOOK,
          "webhook " + name + " does not exist in the namespace");
    }
    return index;
  }

  /** Sends a test message. It reads the store, because the webhook may have been set just now. */
  public TestWebhookResponse test(TestWebhookRequest request, WebhookGateway gateway) {
    NamespaceDefinition stored = directory.findStored(request.getNamespace());
    Webhook webhook = stored.getWebhooks(existing(stored, request.getName()));
    return gateway.test(stored, webhook, await(deliveries.signingKey()), clock.millis());
  }

  /** Lists a namespace's webhooks with their delivery status. */
  public ListWebhooksResponse list(ListWebhooksRequest request) {
    NamespaceDefinition found = directory.findLatest(request.getNamespace());
    List<RangeDeliveries> ranges = request.getWithoutStatus() ? List.of() : await(deliveries.all());
    ByteString key = await(deliveries.signingKey());
    ListWebhooksResponse.Builder response = ListWebhooksResponse.newBuilder();
    for (Webhook webhook : found.getWebhooksList()) {
      WebhookState.Builder state = state(webhook, ofWebhook(ranges, found.getUid(), webhook));
      if (request.getWithSecrets()) {
        state.setSecret(WebhookSecret.of(key, found.getUid(), webhook).text());
        WebhookSecret.previous(key, found.getUid(), webhook, clock.millis())
            .ifPresent(previous -> state.setPreviousSecret(previous.text()));
      }
      response.addWebhooks(state);
    }
    return response.build();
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

  private static WebhookState.Builder state(Webhook webhook, List<WebhookDelivery> ranges) {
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
    return state;
  }

  private static String nameOf(String namespace) {
    return namespace.isEmpty() ? Namespaces.DEFAULT : namespace;
  }

  private static int indexOf(NamespaceDefinition namespace, String webhook) {
    return namespace.getWebhooksList().stream().map(Webhook::getName).toList().indexOf(webhook);
  }
}
