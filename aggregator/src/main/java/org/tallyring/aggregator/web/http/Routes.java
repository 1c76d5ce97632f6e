package org.tallyring.aggregator.web.http;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.MethodDescriptor;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.call.MethodPolicies;
import org.tallyring.rpc.call.MethodPolicy;

/**
 * The REST routes of a server: a row per method and path, with its policy and its handler. Fill it
 * before the server starts.
 */
public final class Routes {

  /** Serves a hot request. It must not block, and may throw to reject the request. */
  @FunctionalInterface
  public interface Handler {
    CompletableFuture<RestResponse> handle(RestRequest request);
  }

  /** One route. */
  public static final class Route {
    final MethodPolicy policy;
    final Handler handler;
    Function<RestRequest, @Nullable RestResponse> kept = request -> null;
    boolean takesWriteKey;

    private Route(MethodPolicy policy, Handler handler) {
      this.policy = policy;
      this.handler = handler;
    }

    /** Looks up a response that was kept. Such a request never queues, and is not parsed. */
    public void keptIn(Function<RestRequest, @Nullable RestResponse> responses) {
      kept = responses;
    }

    /** Takes the namespace and the token from a {@link WriteKey}. */
    public void withWriteKey() {
      takesWriteKey = true;
    }
  }

  /** The route of a request, with the segments of its path that the route names. */
  record Match(Route route, Map<String, String> parameters) {}

  /** A prefix of paths. */
  private static final class Node {
    final Map<String, Node> literals = new HashMap<>();
    final Map<String, Route> routes = new TreeMap<>();
    @Nullable Node parameter;
    String parameterName = "";
  }

  private static final MethodPolicy NO_ROUTE =
      MethodPolicy.of(RequiredPermission.ANONYMOUS).limitedTo(0);

  private static final CharMatcher SLASH = CharMatcher.is('/');
  private static final Splitter SEGMENTS = Splitter.on(SLASH);

  private final Node root = new Node();
  private final SortedSet<String> names = new TreeSet<>();

  /** Returns the policy of an RPC, with the size limit of a body. */
  public static MethodPolicy like(MethodDescriptor<?, ?> rpc) {
    return MethodPolicies.of(rpc).limitedTo(RequestBody.MAX_BYTES);
  }

  /** Returns the policy of a route that has no equivalent RPC. */
  public static MethodPolicy needing(RequiredPermission permission) {
    return MethodPolicy.of(permission).limitedTo(RequestBody.MAX_BYTES);
  }

  /**
   * Adds a route with the policy of its equivalent RPC.
   *
   * @param route a method and a path, such as {@code GET /v1/namespaces/{namespace}}
   */
  @CanIgnoreReturnValue
  public Route add(String route, MethodDescriptor<?, ?> rpc, Handler handler) {
    return add(route, like(rpc), handler);
  }

  @CanIgnoreReturnValue
  public Route add(String route, MethodPolicy policy, Handler handler) {
    return add(route, List.of(route.substring(route.indexOf(' ') + 1)), policy, handler);
  }

  /** Adds a route under several paths. */
  @CanIgnoreReturnValue
  public Route add(String route, List<String> paths, MethodPolicy policy, Handler handler) {
    String method = route.substring(0, route.indexOf(' '));
    Route added = new Route(method.equals("GET") ? policy.limitedTo(0) : policy, handler);
    for (String path : paths) {
      Node node = root;
      for (String segment : segments(path)) {
        if (segment.startsWith("{")) {
          node.parameter = Objects.requireNonNullElseGet(node.parameter, Node::new);
          node.parameterName = segment.substring(1, segment.length() - 1);
          node = node.parameter;
        } else {
          node = node.literals.computeIfAbsent(segment, name -> new Node());
        }
      }
      node.routes.put(method, added);
    }
    names.add(route);
    return added;
  }

  /** Adapts a handler that has its response at once. */
  public static Handler immediate(Function<RestRequest, RestResponse> handler) {
    return request -> CompletableFuture.completedFuture(handler.apply(request));
  }

  /** Adapts the handler of a cold route, which runs on a virtual thread and may wait. */
  public static Handler blocking(Function<RestRequest, RestResponse> handler) {
    return request -> request.call().runBlocking(() -> handler.apply(request));
  }

  /** The routes as they were added. */
  public SortedSet<String> names() {
    return Collections.unmodifiableSortedSet(names);
  }

  /** Finds the route of a request. If there is none, it returns one that says so. */
  Match find(String method, String path) {
    Map<String, String> parameters = new HashMap<>(4);
    Node node = root;
    for (String segment : segments(path)) {
      Node next = node.literals.get(segment);
      if (next == null && node.parameter != null && !segment.isEmpty()) {
        // A key can be any bytes, and PathKey decodes it. No name is valid with a percent sign.
        parameters.put(
            node.parameterName,
            segment.indexOf('%') < 0
                ? segment
                : Objects.requireNonNullElse(PercentDecoder.text(segment, false), segment));
        next = node.parameter;
      }
      if (next == null) {
        return unrouted(RestErrors.noRoute(404, method + " " + path + ": no such path"));
      }
      node = next;
    }
    Route route = node.routes.get(method.equals("HEAD") ? "GET" : method);
    if (route != null) {
      return new Match(route, parameters);
    }
    if (node.routes.isEmpty()) {
      return unrouted(RestErrors.noRoute(404, method + " " + path + ": no such path"));
    }
    RestResponse response =
        method.equals("OPTIONS")
            ? RestResponse.empty(204)
            : RestErrors.noRoute(405, method + " " + path + ": method not allowed for this path");
    return unrouted(response.with("allow", allowed(node.routes.keySet())));
  }

  private static String allowed(Set<String> methods) {
    return Stream.of("OPTIONS", "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE")
        .filter(
            each -> each.equals("OPTIONS") || methods.contains(each.equals("HEAD") ? "GET" : each))
        .collect(Collectors.joining(", "));
  }

  private static Match unrouted(RestResponse response) {
    return new Match(new Route(NO_ROUTE, immediate(request -> response)), Map.of());
  }

  /** A base URL with a trailing slash makes a path start with two. */
  private static Iterable<String> segments(String path) {
    return SEGMENTS.split(SLASH.trimLeadingFrom(path));
  }
}
