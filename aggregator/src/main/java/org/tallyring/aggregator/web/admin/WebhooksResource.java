package org.tallyring.aggregator.web.admin;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.event.WebhookFields;
import org.tallyring.proto.namespace.DefinitionField;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.DeleteWebhookRequest;
import org.tallyring.proto.v1.ListWebhooksRequest;
import org.tallyring.proto.v1.ListWebhooksResponse;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.SetWebhookResponse;
import org.tallyring.proto.v1.TestWebhookRequest;
import org.tallyring.proto.v1.TestWebhookResponse;
import org.tallyring.proto.v1.WebhookFormat;
import org.tallyring.proto.v1.WebhookState;

/** The routes for the webhooks that receive a namespace's threshold events. */
record WebhooksResource(ForwardedAdminService admin) {

  private static final List<String> FIELDS =
      Stream.concat(DefinitionField.names(WebhookFields.ALL).stream(), Stream.of("secret"))
          .toList();

  void addTo(Routes routes) {
    routes.add(
        "GET /v1/namespaces/{namespace}/webhooks",
        AdminServiceGrpc.getListWebhooksMethod(),
        Routes.blocking(this::list));
    routes.add(
        "PUT /v1/namespaces/{namespace}/webhooks/{webhook}",
        AdminServiceGrpc.getSetWebhookMethod(),
        Routes.blocking(this::put));
    routes.add(
        "POST /v1/namespaces/{namespace}/webhooks/{webhook}/test",
        AdminServiceGrpc.getTestWebhookMethod(),
        Routes.blocking(this::test));
    routes.add(
        "DELETE /v1/namespaces/{namespace}/webhooks/{webhook}",
        AdminServiceGrpc.getDeleteWebhookMethod(),
        Routes.blocking(this::delete));
  }

  /** Lists a namespace's webhooks with their delivery status. */
  private RestResponse list(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of());
    ListWebhooksResponse response =
        admin.call(
            AdminServiceGrpc.getListWebhooksMethod(),
            ListWebhooksRequest.newBuilder().setNamespace(namespace).build());
    ObjectNode document = Json.object();
    ArrayNode webhooks = document.putArray("webhooks");
    response.getWebhooksList().forEach(state -> write(webhooks.addObject(), state));
    return parameters.reply().with(document);
  }

  /** Adds a webhook, or replaces the one with the same name. Returns its secret. */
  private RestResponse put(RestRequest http) {
    String namespace = http.param("namespace");
    String name = http.param("webhook");
    Parameters parameters = new Parameters(http, List.of());
    RequestBody body = RequestBody.of(http, FIELDS);
    SetWebhookRequest set =
        WebhookFields.parse(name, body)
            .setNamespace(namespace)
            .setSecret(Objects.requireNonNullElse(body.text("secret"), ""))
            .build();
    SetWebhookResponse response = admin.call(AdminServiceGrpc.getSetWebhookMethod(), set);
    return parameters
        .reply()
        .with(
            Json.object()
                .put("name", name)
                .put("url", set.getWebhook().getUrl())
                .put("secret", response.getSecret()));
  }

  /** Sends a test message. A receiver's failure is part of the result, not an error. */
  private RestResponse test(RestRequest http) {
    String namespace = http.param("namespace");
    String name = http.param("webhook");
    Parameters parameters = new Parameters(http, List.of());
    TestWebhookResponse response =
        admin.call(
            AdminServiceGrpc.getTestWebhookMethod(),
            TestWebhookRequest.newBuilder().setNamespace(namespace).setName(name).build());
    ObjectNode document = Json.object().put("name", name).put("delivered", response.getDelivered());
    return parameters
        .reply()
        .with(response.getDelivered() ? document : document.put("failure", response.getFailure()));
  }

  private RestResponse delete(RestRequest http) {
    String namespace = http.param("namespace");
    String name = http.param("webhook");
    Parameters parameters = new Parameters(http, List.of());
    admin.call(
        AdminServiceGrpc.getDeleteWebhookMethod(),
        DeleteWebhookRequest.newBuilder().setNamespace(namespace).setName(name).build());
    return parameters.reply().with(Json.object().put("deleted", name));
  }

  private static void write(ObjectNode row, WebhookState state) {
    row.put("name", state.getWebhook().getName()).put("url", state.getWebhook().getUrl());
    ArrayNode rules = row.putArray("rules");
    state.getWebhook().getRulesList().forEach(rules::add);
    if (state.getWebhook().getFormat() == WebhookFormat.WEBHOOK_FORMAT_SLACK) {
      row.put("format", "slack");
    }
    row.put("delivered", state.getDelivered()).put("given_up", state.getGivenUp());
    if (state.getFailingSinceMillis() > 0) {
      row.put("failing_since", EventText.time(state.getFailingSinceMillis()))
          .put("failure", state.getFailure());
    }
  }
}
