package org.tallyring.shardserver.alert;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.tallyring.proto.v1.Webhook;

/**
 * The secret that signs one webhook's messages. It is derived from the cluster's signing key and
 * the webhook's identity, so every shard can compute it and it is never stored.
 */
public final class WebhookSecret {

  private static final String PREFIX = "whsec_";
  private static final String HMAC = "HmacSHA256";

  private final byte[] key;

  WebhookSecret(byte[] key) {
    this.key = key;
  }

  public static WebhookSecret of(ByteString signingKey, long namespaceUid, Webhook webhook) {
    String name =
        originUid(namespaceUid, webhook)
            + "/"
            + webhook.getName()
            + "/"
            + webhook.getSecretNumber();
    return new WebhookSecret(hmac(signingKey.toByteArray(), name.getBytes(StandardCharsets.UTF_8)));
  }

  /**
   * The uid that a webhook's secret and delivery progress belong to. A restore does not change it.
   */
  public static long originUid(long namespaceUid, Webhook webhook) {
    return webhook.getOriginUid() == 0 ? namespaceUid : webhook.getOriginUid();
  }

  /** The secret in the format that receivers are configured with. */
  public String text() {
    return PREFIX + Base64.getEncoder().encodeToString(key);
  }

  /** Signs a message, in the format of the {@code webhook-signature} header. */
  String sign(String id, long epochSeconds, byte[] body) {
    byte[] head = (id + "." + epochSeconds + ".").getBytes(StandardCharsets.UTF_8);
    byte[] signed = new byte[head.length + body.length];
    System.arraycopy(head, 0, signed, 0, head.length);
    System.arraycopy(body, 0, signed, head.length, body.length);
    return "v1," + Base64.getEncoder().encodeToString(hmac(key, signed));
  }

  private static byte[] hmac(byte[] key, byte[] message) {
    try {
      Mac mac = Mac.getInstance(HMAC);
      mac.init(new SecretKeySpec(key, HMAC));
      return mac.doFinal(message);
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("this JVM does not support " + HMAC, impossible);
    }
  }
}
