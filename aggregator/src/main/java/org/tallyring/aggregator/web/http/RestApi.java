package org.tallyring.aggregator.web.http;

import com.google.common.base.CharMatcher;
import com.google.common.base.Strings;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.rpc.call.Gate;

/** The routes of a server behind its gate. */
public record RestApi(Gate gate, Routes routes, AllowedOrigins origins) {

  /** jQuery adds this parameter to get past caches. */
  private static final Pattern CACHE_BUSTER = Pattern.compile("(^|&)_=[^&]*");

  private static final Pattern NOT_ASCII = Pattern.compile("\\P{ASCII}");

  /** Creates the call for a request whose headers have arrived. */
  public RestCall open(
      String method, @Nullable String path, @Nullable String query, RestTransport transport) {
    String rawPath = encoded(path);
    String rawQuery = encoded(query);
    Routes.Match match = routes.find(method, rawPath);
    var target =
        new RestRequest.Target(
            method,
            rawPath,
            rawQuery.contains("_=") ? CACHE_BUSTER.matcher(rawQuery).replaceAll("") : rawQuery,
            match.parameters());
    return new RestCall(this, match.route(), target, transport);
  }

  /** curl sends a query's UTF-8 as it is, and the codec makes a character of each byte. */
  private static String encoded(@Nullable String part) {
    String raw = Strings.nullToEmpty(part);
    return CharMatcher.ascii().matchesAllOf(raw)
        ? raw
        : NOT_ASCII
            .matcher(raw)
            .replaceAll(each -> "%%%02X".formatted((int) each.group().charAt(0)));
  }
}
