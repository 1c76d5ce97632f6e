package org.tallyring.aggregator.web.http;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.server.Route;
import com.linecorp.armeria.server.RoutePathType;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServiceConfig;
import java.util.EnumSet;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Derives the allowed HTTP methods of a path from the server's routes. */
final class PathMethods {

  /** Matches Armeria's internal form of {@code {name}}. */
  private static final Pattern PARAMETER = Pattern.compile(":[^/]+");

  private PathMethods() {}

  /**
   * Returns the value of the {@code Allow} header; empty if the path does not exist.
   *
   * @param path without the query string
   */
  static String allowed(Server server, String path) {
    Set<HttpMethod> methods = EnumSet.noneOf(HttpMethod.class);
    for (ServiceConfig service : server.config().serviceConfigs()) {
      if (matches(service.route(), path)) {
        methods.addAll(service.route().methods());
      }
    }
    methods.remove(HttpMethod.UNKNOWN);
    if (methods.contains(HttpMethod.GET)) {
      methods.add(HttpMethod.HEAD);
    }
    if (!methods.isEmpty()) {
      methods.add(HttpMethod.OPTIONS);
    }
    return methods.stream().map(HttpMethod::name).collect(Collectors.joining(", "));
  }

  private static boolean matches(Route route, String path) {
    String pattern = route.patternString();
    if (route.pathType() == RoutePathType.EXACT) {
      return pattern.equals(path);
    }
    if (route.pathType() == RoutePathType.PREFIX) {
      return false;
    }
    return route.pathType() == RoutePathType.REGEX
        ? path.matches(route.paths().get(0))
        : path.matches(PARAMETER.matcher(pattern).replaceAll("[^/]+"));
  }
}
