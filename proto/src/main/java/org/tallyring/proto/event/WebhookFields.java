package org.tallyring.proto.event;

import java.util.List;
import java.util.Objects;
import org.tallyring.proto.namespace.DefinitionField;
import org.tallyring.proto.namespace.DefinitionInput;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.WebhookFormat;

/** Declares and parses the fields of a webhook, for REST and the command line. */
public final class WebhookFields {

  /** The fields besides the name and the secret, which the command line reads from a file. */
  public static final List<DefinitionField> ALL =
      List.of(
          new DefinitionField(
              "url",
              String.class,
              "URL",
              "The http or https endpoint. It must acknowledge each message with a 2xx status. Required."),
          new DefinitionField(
              "rules",
              List.class,
              "A,B",
              "Send only the events of these threshold rules. Default: all."),
          new DefinitionField("new_secret", Boolean.class, "", "Rotate the signing secret."),
          new DefinitionField(
              "overlap",
              String.class,
              "SPAN",
              "With --new-secret or --secret-file: also sign with the previous secret for this long, up to 30d, so that receivers can switch. Default: 0s."),
          new DefinitionField(
              "format",
              String.class,
              "FORMAT",
              "The request body: standard (the event as JSON) or slack (a sentence, for an incoming webhook). Default: standard."));

  private WebhookFields() {}

  /** Returns a request without a namespace and a secret. */
  public static SetWebhookRequest.Builder parse(String name, DefinitionInput input) {
    String url = input.text("url");
    if (url == null) {
      throw input.invalid("url", "none (expected: a string)");
    }
    String format = Objects.requireNonNullElse(input.text("format"), "standard");
    SetWebhookRequest.Builder request =
        SetWebhookRequest.newBuilder()
            .setNewSecret(input.flag("new_secret"))
            .setSecretOverlapMillis(Objects.requireNonNullElse(input.millis("overlap"), 0L));
    request
        .getWebhookBuilder()
        .setName(name)
        .setUrl(url)
        .addAllRules(input.list("rules"))
        .setFormat(
            switch (format) {
              case "standard" -> WebhookFormat.WEBHOOK_FORMAT_UNSPECIFIED;
              case "slack" -> WebhookFormat.WEBHOOK_FORMAT_SLACK;
              default -> throw input.invalid("format", format + " (expected: standard or slack)");
            });
    return request;
  }
}
