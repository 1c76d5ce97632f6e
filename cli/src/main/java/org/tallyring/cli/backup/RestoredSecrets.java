package org.tallyring.cli.backup;

import java.net.URI;
import java.time.Instant;
import org.tallyring.cli.option.AdminCommand;
import org.tallyring.proto.internal.v1.WebhookSecrets;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.proto.v1.WebhookFormat;

/** Reports the webhooks of a restored namespace, and gives them their secrets from the backup. */
record RestoredSecrets(AdminCommand cluster, SavedNamespace saved) {

  /** Reports the webhooks in a dry run. */
  void preview() {
    for (Webhook webhook : saved.definition().getWebhooksList()) {
      report("webhook %s of %s would send alerts to %s. --without-webhooks omits it", webhook);
    }
  }

  void apply() {
    for (Webhook webhook : saved.definition().getWebhooksList()) {
      report("webhook %s of %s is live, and sends alerts to %s", webhook);
      saved.secrets().stream()
          .filter(each -> each.getWebhook().equals(webhook.getName()))
          .findAny()
          .ifPresentOrElse(secrets -> restore(webhook, secrets), () -> reportNewSecret(webhook));
    }
  }

  private void report(String template, Webhook webhook) {
    // The rest of the URL often holds a secret.
    String host = URI.create(webhook.getUrl()).getHost();
    cluster.console.note(template.formatted(webhook.getName(), saved.definition().getName(), host));
  }

  private void restore(Webhook webhook, WebhookSecrets secrets) {
    SetWebhookRequest.Builder request =
        SetWebhookRequest.newBuilder()
            .setNamespace(saved.definition().getName())
            .setWebhook(webhook);
    long overlapMillis = webhook.getPreviousSecretUntilMillis() - Instant.now().toEpochMilli();
    if (overlapMillis > 0 && !secrets.getPreviousSecret().isEmpty()) {
      cluster.callAdmin(
          stub -> stub.setWebhook(request.setSecret(secrets.getPreviousSecret()).build()));
      request.setSecretOverlapMillis(overlapMillis);
    }
    cluster.callAdmin(stub -> stub.setWebhook(request.setSecret(secrets.getSecret()).build()));
  }

  /** Omits the URL, which often holds a secret. */
  private void reportNewSecret(Webhook webhook) {
    String rules =
        webhook.getRulesCount() == 0 ? "" : " --rules " + String.join(",", webhook.getRulesList());
    String format =
        webhook.getFormat() == WebhookFormat.WEBHOOK_FORMAT_SLACK ? " --format slack" : "";
    cluster.console.note(
        "in a new cluster, webhook %s has a new signing secret. Supply the old one with `tally webhook set %s --namespace %s%s --url URL --secret-file FILE`"
            .formatted(
                webhook.getName(),
                webhook.getName(),
                saved.definition().getName(),
                rules + format));
  }
}
