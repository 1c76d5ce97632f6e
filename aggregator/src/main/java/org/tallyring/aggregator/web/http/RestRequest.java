package org.tallyring.aggregator.web.http;

import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.tallyring.rpc.authorization.Caller;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.authorization.Role;
import org.tallyring.rpc.call.Call;
import org.tallyring.transport.round.Scheduler;

/** An HTTP request that has arrived, as its route sees it. */
public final class RestRequest {

  /** Shortens the timeout of a request. */
  public static final String TIMEOUT_HEADER = "tallyring-timeout-ms";

  private final Call call;
  private final RestTransport transport;
  private final Target target;
  private final byte[] body;

  /**
   * The request line. The path and the query are not decoded.
   *
   * @param query empty if there is none
   * @param parameters the decoded segments of the path that the route names
   */
  public record Target(String method, String path, String query, Map<String, String> parameters) {}

  public RestRequest(Call call, RestTransport transport, Target target, byte[] body) {
    this.call = call;
    this.transport = transport;
    this.target = target;
    this.body = body;
  }

  RestRequest withTarget(String path, String query) {
    return new RestRequest(
        call, transport, new Target(target.method(), path, query, target.parameters()), body);
  }

  public Call call() {
    return call;
  }

  public Caller caller() {
    return call.caller();
  }

  /**
   * Checks the caller's role in a namespace that only the body names.
   *
   * @throws io.grpc.StatusRuntimeException if the caller lacks the role
   */
  public void require(Role role, String namespace) {
    RequiredPermission.require(call.caller(), role, namespace);
  }

  public Target target() {
    return target;
  }

  /** Whether it is a GET or a HEAD. */
  public boolean isRead() {
    return target.method().equals("GET") || target.method().equals("HEAD");
  }

  /** Returns the segment of the path that has this name in the route. */
  public String param(String name) {
    return Objects.requireNonNull(target.parameters().get(name), name);
  }

  /** Returns null if it is absent. The name is in lower case. */
  public @Nullable String header(String name) {
    return transport.header(name);
  }

  public String header(String name, String ifAbsent) {
    return Objects.requireNonNullElse(header(name), ifAbsent);
  }

  public Iterable<Map.Entry<String, String>> headers() {
    return transport.headers();
  }

  /** Sets a header of the response, unless that has begun. */
  public void setHeader(String name, String value) {
    transport.setHeader(name, value);
  }

  /** The bytes as they were sent. The caller must not change them. */
  public byte[] body() {
    return body;
  }

  /** The event loop of the request. */
  public Scheduler loop() {
    return transport.executor();
  }
}
