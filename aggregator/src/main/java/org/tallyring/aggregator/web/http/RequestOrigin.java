package org.tallyring.aggregator.web.http;

import com.google.common.base.Strings;
import org.tallyring.rpc.call.Transport;

/** Reads from a browser's headers which page has sent a request. Other clients name no origin. */
final class RequestOrigin {

  private static final String FETCH_SITE = "sec-fetch-site";

  private RequestOrigin() {}

  /** Whether the page has another origin than this server. */
  static boolean isForeign(Transport request) {
    String site = Strings.nullToEmpty(request.header(FETCH_SITE));
    if (!site.isEmpty()) {
      // "none" marks a user-initiated request, such as a typed URL or a bookmark.
      return !site.equals("same-origin") && !site.equals("none");
    }
    String origin = Strings.nullToEmpty(request.header("origin"));
    int host = origin.indexOf("://");
    return !origin.isEmpty()
        && (host < 0 || !origin.substring(host + 3).equalsIgnoreCase(request.header("host")));
  }
}
