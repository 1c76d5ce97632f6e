package org.tallyring.shardserver.namespace;

import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.proto.v1.WebhookFormat;
import org.tallyring.shardserver.alert.WebhookSecret;

/** Validates webhooks. Every check throws a status that names the invalid field. */
final class WebhookChecks {

  private static final int MAX_WEBHOOKS = 16;
  private static final Duration MAX_OVERLAP = Duration.ofDays(30);
  private static final int MAX_URL_LENGTH = 2_000;
  private static final Set<String> SCHEMES = Set.of("http", "https");

  private WebhookChecks() {}

  static void check(NamespaceDefinition definition) {
    Set<String> names = new HashSet<>();
    for (Webhook webhook : definition.getWebhooksList()) {
      NameChecks.check("webhook.name", webhook.getName());
      if (!names.add(webhook.getName())) {
        throw bad("webhook.name", webhook.getName() + " twice", "distinct names");
      }
      if (!isValidUrl(webhook.getUrl())) {
        throw bad(
            "webhook.url",
            webhook.getUrl(),
            "http:// or https:// with a host and no user info, at most "
                + MAX_URL_LENGTH
                + " characters");
      }
      if (webhook.getFormat() == WebhookFormat.UNRECOGNIZED) {
        throw bad("webhook.format", Integer.toString(webhook.getFormatValue()), "a WebhookFormat");
      }
    }
    if (names.size() > MAX_WEBHOOKS) {
      throw bad("webhooks", Integer.toString(names.size()), "at most " + MAX_WEBHOOKS);
    }
  }

  /** Only for a webhook that is being set: a stored one may name a rule that was deleted since. */
  static void checkRules(Webhook webhook, NamespaceDefinition definition) {
    for (String rule : webhook.getRulesList()) {
      if (definition.getRulesList().stream().noneMatch(each -> each.getName().equals(rule))) {
        throw bad("webhook.rules", rule, "names of threshold rules of the namespace");
      }
    }
  }

  static void checkSecret(SetWebhookRequest request) {
    boolean supplied = !request.getSecret().isEmpty();
    if (supplied
        && (request.getNewSecret() || WebhookSecret.parse(request.getSecret()).isEmpty())) {
      throw bad("secret", "[redacted]", "whsec_ and 24 to 64 bytes in base64, without new_secret");
    }
    long millis = request.getSecretOverlapMillis();
    if (millis < 0
        || millis > MAX_OVERLAP.toMillis()
        || (millis > 0 && !request.getNewSecret() && !supplied)) {
      throw bad("overlap", millis + " ms", "at most 30 days, and only with a new secret");
    }
  }

  private static boolean isValidUrl(String url) {
    try {
      URI address = new URI(url);
      return url.length() <= MAX_URL_LENGTH
          && address.getScheme() != null
          && SCHEMES.contains(address.getScheme())
          && address.getHost() != null
          && address.getUserInfo() == null;
    } catch (URISyntaxException malformed) {
      return false;
    }
  }

  private static RuntimeException bad(String field, String value, String expected) {
    return Errors.invalid(ErrorReason.ERROR_REASON_BAD_WEBHOOK, field, value, expected);
  }
}
