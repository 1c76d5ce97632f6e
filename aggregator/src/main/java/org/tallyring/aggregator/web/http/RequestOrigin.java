package org.tallyring.aggregator.web.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.RequestHeaders;

/** Reads from a browser's headers which page has sent a request. Other clients name no origin. */
public final class RequestOrigin {

  private static final String FETCH_SITE = "sec-fetch-site";

  private RequestOrigin() {}

  /** Whether the page has another origin than this server. */
  public static boolean isForeign(RequestHeaders headers) {
    String site = headers.get(FETCH_SITE, "");
    if (!site.isEmpty()) {
      // "none" marks a user-initiated request, such as a typed URL or a bookmark.
      return !site.equals("same-origin") && !site.equals("none");
    }
    String origin = headers.get(HttpHeaderNames.ORIGIN, "");
    int host = origin.indexOf("://");
    return !origin.isEmpty()
        && (host < 0 || !origin.substring(host + 3).equalsIgnoreCase(headers.authority()));
  }
}
