package org.tallyring.shardserver.alert;

import java.security.SecureRandom;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.Webhook;

/** Fills in the server-managed fields of a webhook when it is set or restored. */
public final class WebhookVersions {

  private static final Random RANDOM = new SecureRandom();

  private WebhookVersions() {}

  /** Applies a request to a webhook; {@code before} is null for a new one. */
  public static Webhook set(SetWebhookRequest request, @Nullable Webhook before, long nowMillis) {
    Webhook wanted = request.getWebhook();
    Webhook.Builder next =
        before == null
            ? Webhook.newBuilder().setSinceMillis(nowMillis).setIdSalt(salt())
            : before.toBuilder().setRevision(before.getRevision() + 1);
    if (request.getNewSecret()) {
      long overlap = before == null ? 0 : request.getSecretOverlapMillis();
      next.setSecretNumber(next.getSecretNumber() + 1)
          .setEncryptedPreviousSecret(next.getEncryptedSecret())
          .clearEncryptedSecret()
          .setPreviousSecretUntilMillis(overlap == 0 ? 0 : nowMillis + overlap);
    }
    return next.setName(wanted.getName())
        .setUrl(wanted.getUrl())
        .clearRules()
        .addAllRules(wanted.getRulesList())
        .setFormatValue(wanted.getFormatValue())
        .build();
  }

  /**
   * The webhooks of a new namespace. Client-supplied values in server-managed fields are discarded.
   */
  public static List<Webhook> created(List<Webhook> wanted) {
    return userFields(wanted).stream()
        .map(webhook -> webhook.toBuilder().setIdSalt(salt()).build())
        .toList();
  }

  /** Clears the server-managed fields, leaving those that users set. */
  public static List<Webhook> userFields(List<Webhook> webhooks) {
    return webhooks.stream()
        .map(webhook ->
            webhook.toBuilder()
                .clearSecretNumber()
                .clearEncryptedSecret()
                .clearEncryptedPreviousSecret()
                .clearSinceMillis()
                .clearIdSalt()
                .clearOriginUid()
                .clearPreviousSecretUntilMillis()
                .clearRevision()
                .build())
        .toList();
  }

  /**
   * The webhooks of a namespace whose counts a restore replaces. They keep secrets and progress.
   */
  public static List<Webhook> restoredInPlace(NamespaceDefinition current) {
    return current.getWebhooksList().stream()
        .map(webhook ->
            webhook.toBuilder()
                .setOriginUid(WebhookSecret.originUid(current.getUid(), webhook))
                .build())
        .toList();
  }

  /**
   * The webhooks of a namespace that a restore creates. A copy under another name gets none, so
   * that it does not alert the original's receivers. Others get new message ids, because the events
   * of a new cluster are numbered from 1 again.
   */
  public static List<Webhook> restoredAs(
      String name, NamespaceDefinition original, long nowMillis) {
    return !name.equals(original.getName())
        ? List.of()
        : restoredInPlace(original).stream()
            .map(webhook -> webhook.toBuilder().setIdSalt(salt()).setSinceMillis(nowMillis).build())
            .toList();
  }

  private static long salt() {
    return RANDOM.nextLong() | 1;
  }
}
