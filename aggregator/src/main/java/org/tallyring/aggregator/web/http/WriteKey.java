package org.tallyring.aggregator.web.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.common.io.ByteStreams;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/**
 * The write key of Segment's SDKs, {@code NAMESPACE} or {@code NAMESPACE:TOKEN}. They send it in
 * the body, or as the user name of Basic authentication.
 */
public record WriteKey(String namespace, @Nullable String token) {

  private static final String BASIC = "Basic ";
  private static final JsonFactory JSON = new JsonFactory();

  /** The search precedes admission, so it must stay cheap. An SDK sends at most 500 KB. */
  private static final int MAX_SEARCHED_BYTES = 1 << 20;

  /** Finds the key of a body without building its events. Returns null if there is none. */
  static @Nullable WriteKey inBody(byte[] body, boolean gzip) {
    InputStream bytes = new ByteArrayInputStream(body);
    try (InputStream plain = gzip ? new GZIPInputStream(bytes) : bytes;
        JsonParser json = JSON.createParser(ByteStreams.limit(plain, MAX_SEARCHED_BYTES))) {
      json.nextToken();
      for (String field = json.nextFieldName(); field != null; field = json.nextFieldName()) {
        if (json.nextToken() == JsonToken.VALUE_STRING && field.equals("writeKey")) {
          return parse(json.getText());
        }
        json.skipChildren();
      }
    } catch (IOException malformed) {
      // The route reports it.
    }
    return null;
  }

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
