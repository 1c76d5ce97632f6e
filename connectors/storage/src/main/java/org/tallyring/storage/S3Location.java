package org.tallyring.storage;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;

/**
 * A prefix in an S3 bucket.
 *
 * @param prefix empty, or ends with a slash
 * @param endpoint the server; null for that of the AWS configuration
 */
public record S3Location(String bucket, String prefix, @Nullable URI endpoint) {

  private static final String SCHEME = "s3://";
  private static final Pattern URL =
      Pattern.compile("s3://([A-Za-z0-9][A-Za-z0-9._-]*)((?:/(?!\\.\\.?(?:/|$))[^/]+)*)/?");

  /** Whether a location is meant as an S3 URL. */
  public static boolean isUrl(String text) {
    return text.startsWith(SCHEME);
  }

  /**
   * Parses {@code s3://BUCKET/PREFIX}.
   *
   * @param name the option or parameter, for errors
   * @throws ConnectorException if the URL or the endpoint is invalid
   */
  public static S3Location parse(String name, String url, @Nullable String endpoint) {
    Matcher parts = URL.matcher(url);
    if (!parts.matches()) {
      // The rest of the URL may contain a password.
      throw ConnectorException.invalid(
          name, SCHEME + "...", "s3://BUCKET/PREFIX, without credentials");
    }
    String prefix = parts.group(2).isEmpty() ? "" : parts.group(2).substring(1) + "/";
    return new S3Location(parts.group(1), prefix, endpoint == null ? null : endpoint(endpoint));
  }

  private static URI endpoint(String text) {
    String rule = "http:// or https:// with a host, without credentials";
    try {
      URI uri = new URI(text);
      if (uri.getHost() != null && uri.getUserInfo() == null && text.matches("https?://.*")) {
        return uri;
      }
    } catch (URISyntaxException malformed) {
      throw ConnectorException.invalid("--endpoint", "not a URL", rule);
    }
    throw ConnectorException.invalid("--endpoint", text.replaceFirst("[^/]*@", "...@"), rule);
  }

  @Override
  public String toString() {
    return SCHEME + bucket + "/" + prefix;
  }
}
