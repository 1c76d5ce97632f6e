package org.tallyring.aggregator.web.http;

import com.google.common.base.Strings;
import com.google.common.primitives.Longs;
import io.grpc.Status;
import java.time.Duration;
import java.util.regex.Pattern;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.error.LoadShedding;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.authorization.RequiredPermission.Scope;
import org.tallyring.rpc.call.Call;
import org.tallyring.rpc.call.Gate;
import org.tallyring.rpc.overload.CallClass;
import org.tallyring.transport.call.Tasks;

/**
 * Leads one REST request through the {@link Gate} to its route. Its steps run on the request's
 * event loop, and any thread may respond.
 *
 * <p>A request queues only once it has arrived. An unread body would use up the flow-control window
 * of its HTTP/2 connection, and so stall the admitted requests.
 */
public final class RestCall {

  private static final byte[] NO_BODY = {};

  private static final Pattern ACCEPTS_GZIP =
      Pattern.compile(
          "(^|,)\\s*gzip\\s*(?!;\\s*q=0(\\.0*)?\\s*($|,))($|[,;])", Pattern.CASE_INSENSITIVE);

  private final RestApi api;
  private final Routes.Route route;
  private final RestRequest.Target target;
  private final RestTransport transport;
  private final Call call;
  private String namespace = Namespaces.DEFAULT;
  private volatile boolean awaitsBody;

  RestCall(RestApi api, Routes.Route route, RestRequest.Target target, RestTransport transport) {
    this.api = api;
    this.route = route;
    this.target = target;
    this.transport = transport;
    call = api.gate().open(route.policy, transport, this::fail);
  }

  public Call call() {
    return call;
  }

  public boolean awaitsBody() {
    return awaitsBody;
  }

  /** The headers have arrived. */
  public void onHeaders() {
    Tasks.run(this::begin, this::fail);
  }

  private void begin() {
    api.origins().admit(target.method(), transport);
    api.origins().addHeaders(target, transport);
    call.begin(api.gate().isOpen() ? null : RestCredentials.of(transport));
    RequiredPermission permission = route.policy.permission();
    if (permission.dependsOnNamespace()) {
      namespace = namespace(permission);
      call.require(namespace);
      call.memory().assignTo(namespace);
    }
    if (route.policy.maxBytes() == 0) {
      admit(NO_BODY);
      return;
    }
    Long declared = Longs.tryParse(Strings.nullToEmpty(transport.header("content-length")));
    call.memory().checkSize(declared == null ? 0 : declared);
    awaitsBody = true;
  }

  private String namespace(RequiredPermission permission) {
    String named = target.parameters().get("namespace");
    if (named == null) {
      named = Parameters.first(target.query(), "namespace");
    }
    if (named != null && !named.isEmpty()) {
      return named;
    }
    return permission.scope() == Scope.NAMESPACE_OR_ALL ? Grant.EVERYWHERE : Namespaces.DEFAULT;
  }

  /** A further part of the body has arrived. */
  public void onBytes(long total) {
    Tasks.run(() -> call.memory().charge(total), this::fail);
  }

  /** The whole body has arrived. */
  public void onBody(byte[] body) {
    awaitsBody = false;
    Tasks.run(() -> admit(body), this::fail);
  }

  private void admit(byte[] body) {
    call.arrived();
    RestRequest request = new RestRequest(call, transport, target, body);
    if (route.takesWriteKey) {
      namespace = RestCredentials.namespaceOfWriteKey(request);
      call.memory().assignTo(namespace);
    }
    RestResponse kept = route.kept.apply(request);
    CallClass kind = route.policy.admission();
    if (kept != null) {
      respond(kept);
    } else if (kind == null) {
      serve(request);
    } else {
      call.admit(
          namespace,
          kind.forRequest(target.query(), body.length),
          () -> Tasks.run(() -> serve(request), this::fail));
    }
  }

  private void serve(RestRequest request) {
    var _ =
        route
            .handler
            .handle(request)
            .whenComplete(
                Tasks.guarded(
                    (response, failure) -> {
                      if (failure == null) {
                        respond(response);
                      } else if (!call.hasEnded()) {
                        fail(failure);
                      }
                    },
                    this::fail));
  }

  private void fail(Throwable failure) {
    RestResponse error = RestErrors.of(failure);
    if (awaitsBody && route.takesWriteKey && error.status() == 429) {
      // The status must show that Segment's batches may be lost.
      call.countUnread();
    }
    awaitsBody = false;
    // Before 3.1, Segment's Node.js SDK ignores Retry-After, and drops a batch after 4 quick
    // attempts. So the server waits for it.
    if (Strings.nullToEmpty(transport.header("user-agent")).startsWith("analytics-node")
        && LoadShedding.isCauseOf(failure)) {
      transport
          .executor()
          .schedule(() -> respond(error), Errors.retryDelayOf(failure).orElse(Duration.ZERO));
    } else {
      respond(error);
    }
  }

  private void respond(RestResponse response) {
    // Some routes authorize from their body, so only the status shows every denial.
    if (response.status() == 401 || response.status() == 403) {
      call.logIfDenied(
          response.status() == 401 ? Status.UNAUTHENTICATED : Status.PERMISSION_DENIED);
    }
    if (!response.headers().containsKey("cache-control")) {
      transport.setHeader("cache-control", "no-store");
    }
    transport.setHeader("vary", api.origins().vary());
    String encodings = transport.header("accept-encoding");
    if (isKnownToClient(response)) {
      transport.respond(response.notModified());
    } else if (encodings != null
        && response.isCompressible()
        && ACCEPTS_GZIP.matcher(encodings).find()) {
      transport.respond(response.compressed());
    } else {
      transport.respond(response);
    }
  }

  private boolean isKnownToClient(RestResponse response) {
    String known = transport.header("if-none-match");
    return known != null && response.headers().get("etag").stream().anyMatch(known::contains);
  }
}
