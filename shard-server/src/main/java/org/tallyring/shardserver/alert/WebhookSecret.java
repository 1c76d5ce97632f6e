package org.tallyring.shardserver.alert;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.tallyring.proto.v1.Webhook;

/**
 * The secret that signs one webhook's messages. It is derived from the cluster's signing key and
 * the webhook's identity, so every shard can compute it and it is never stored. A secret that an
 * operator supplies is stored in the definition, encrypted with a key that only shards have.
 */
public final class WebhookSecret {

  private static final String PREFIX = "whsec_";
  private static final int MIN_BYTES = 24;
  private static final int MAX_BYTES = 64;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final byte[] key;

  WebhookSecret(byte[] key) {
    this.key = key;
  }

  public static WebhookSecret of(ByteString signingKey, long namespaceUid, Webhook webhook) {
    return decrypt(signingKey, webhook.getEncryptedSecret())
        .orElseGet(() -> derive(signingKey, namespaceUid, webhook));
  }

  /** The secret before the last rotation, while messages are still signed with it. */
  public static Optional<WebhookSecret> previous(
      ByteString signingKey, long namespaceUid, Webhook webhook, long nowMillis) {
    return nowMillis < webhook.getPreviousSecretUntilMillis()
        ? Optional.of(
            of(
                signingKey,
                namespaceUid,
                webhook.toBuilder()
                    .setSecretNumber(webhook.getSecretNumber() - 1)
                    .setEncryptedSecret(webhook.getEncryptedPreviousSecret())
                    .build()))
        : Optional.empty();
  }

  /** Parses the format of {@link #text}. */
  public static Optional<WebhookSecret> parse(String text) {
    if (!text.startsWith(PREFIX)) {
      return Optional.empty();
    }
    try {
      byte[] key = Base64.getDecoder().decode(text.substring(PREFIX.length()));
      return key.length < MIN_BYTES || key.length > MAX_BYTES
          ? Optional.empty()
          : Optional.of(new WebhookSecret(key));
    } catch (IllegalArgumentException notBase64) {
      return Optional.empty();
    }
  }

  /** Encrypts the secret for {@code Webhook.encrypted_secret}. */
  public ByteString encrypt(ByteString signingKey) {
    byte[] nonce = new byte[NONCE_BYTES];
    RANDOM.nextBytes(nonce);
    try {
      return ByteString.copyFrom(nonce)
          .concat(ByteString.copyFrom(cipher(Cipher.ENCRYPT_MODE, signingKey, nonce).doFinal(key)));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("this JVM does not support AES-GCM", impossible);
    }
  }

  /** Empty if no secret was supplied, or if a snapshot has brought it from another cluster. */
  private static Optional<WebhookSecret> decrypt(ByteString signingKey, ByteString encrypted) {
    if (encrypted.size() < NONCE_BYTES + MIN_BYTES) {
      return Optional.empty();
    }
    try {
      Cipher cipher =
          cipher(
              Cipher.DECRYPT_MODE, signingKey, encrypted.substring(0, NONCE_BYTES).toByteArray());
      return Optional.of(
          new WebhookSecret(cipher.doFinal(encrypted.substring(NONCE_BYTES).toByteArray())));
    } catch (GeneralSecurityException otherKey) {
      return Optional.empty();
    }
  }

  private static Cipher cipher(int mode, ByteString signingKey, byte[] nonce)
      throws GeneralSecurityException {
    // No derived secret has this input, because theirs contain slashes.
    byte[] key = hmac(signingKey.toByteArray(), "encryption".getBytes(StandardCharsets.UTF_8));
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(mode, new SecretKeySpec(key, "AES"), new GCMParameterSpec(TAG_BITS, nonce));
    return cipher;
  }

  private static WebhookSecret derive(ByteString signingKey, long namespaceUid, Webhook webhook) {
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
    return Hashing.hmacSha256(key).hashBytes(message).asBytes();
  }
}
