package org.tallyring.aggregator.web.http;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * The write key of Segment's SDKs, {@code NAMESPACE} or {@code NAMESPACE:TOKEN}. They send it in
 * the body, or as the user name of Basic authentication.
 */
public record WriteKey(String namespace, @Nullable String token) {

  private static final String BASIC = "Basic ";

  public static WriteKey parse(String text) {
    int colon = text.indexOf(':');
    String token = colon < 0 ? "" : text.substring(colon + 1).replaceFirst(":$", "");
    return new WriteKey(
        colon < 0 ? text : text.substring(0, colon), token.isEmpty() ? null : token);
  }

  /** Returns null unless the header has valid Basic credentials. */
  public static @Nullable WriteKey ofBasic(@Nullable String authorization) {
    if (authorization == null || !authorization.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
      return null;
    }
    try {
      byte[] credentials =
          Base64.getDecoder().decode(authorization.substring(BASIC.length()).strip());
      return parse(new String(credentials, StandardCharsets.UTF_8));
    } catch (IllegalArgumentException notBase64) {
      return null;
    }
  }

  @Override
  public String toString() {
    return namespace;
  }
}
