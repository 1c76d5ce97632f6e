package org.tallyring.aggregator.fake;

import io.grpc.Deadline;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.RestTransport;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.call.Call;
import org.tallyring.rpc.call.Gate;
import org.tallyring.rpc.overload.AdmissionControl;
import org.tallyring.rpc.overload.CallAdmitter;
import org.tallyring.rpc.overload.InFlightCalls;
import org.tallyring.transport.round.Scheduler;

/** A POST request to an open server, without a connection. */
public record FakeRequest(Map<String, String> fields) implements RestTransport {

  private static final Gate GATE =
      new Gate(
          ServerSecurity.NONE,
          new InFlightCalls(Integer.MAX_VALUE),
          new CallAdmitter(
              new AdmissionControl(),
              new SimpleMeterRegistry(),
              "test",
              CompletableFuture::completedFuture),
          InstantSource.system());

  /** Creates a request. Its headers are pairs of a name and a value. */
  public static RestRequest post(String query, byte[] body, String... headers) {
    FakeRequest transport = withHeaders(headers);
    Call call = GATE.open(Routes.needing(RequiredPermission.AUTHENTICATED), transport, error -> {});
    // An ended call holds none of the process's heap shares.
    call.end(/* callerLeft= */ false);
    return new RestRequest(
        call, transport, new RestRequest.Target("POST", "/", query, Map.of()), body);
  }

  public static FakeRequest withHeaders(String... headers) {
    Map<String, String> fields = new LinkedHashMap<>();
    for (int i = 0; i < headers.length; i += 2) {
      fields.put(headers[i].toLowerCase(Locale.ROOT), headers[i + 1]);
    }
    return new FakeRequest(fields);
  }

  @Override
  public String name() {
    return "POST /";
  }

  @Override
  public @Nullable String header(String name) {
    return fields.get(name);
  }

  @Override
  public Iterable<Map.Entry<String, String>> headers() {
    return fields.entrySet();
  }

  @Override
  public long headerBytes() {
    return 0;
  }

  @Override
  public String address() {
    return "";
  }

  @Override
  public @Nullable SSLSession tlsSession() {
    return null;
  }

  @Override
  public @Nullable Deadline deadline() {
    return null;
  }

  @Override
  public Scheduler executor() {
    throw new UnsupportedOperationException();
  }

  @Override
  public void setHeader(String name, String value) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void respond(RestResponse response) {
    throw new UnsupportedOperationException();
  }
}
