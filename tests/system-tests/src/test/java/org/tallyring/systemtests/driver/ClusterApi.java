package org.tallyring.systemtests.driver;

import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.ListRangesRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.transport.credential.Credentials;

/** Raw gRPC and REST access to a shard or aggregator, without the client library. Thread-safe. */
public final class ClusterApi implements AutoCloseable {

  private static final long CALL_SECONDS = TIMEOUT.toSeconds();
  private static final int KEYS_PER_CALL = 10_000;

  private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(2);
  private static final Set<Status.Code> RETRYABLE =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED);

  private final String address;
  private final ManagedChannel channel;
  private final Credentials credentials;
  private final HttpClient http;
  private final ObjectMapper json = new ObjectMapper();

  /** Connects to {@code host:port} without TLS or a token. */
  public ClusterApi(String address) {
    this(address, Credentials.NONE);
  }

  /** Connects to {@code host:port} with the given credentials. */
  public ClusterApi(String address, Credentials credentials) {
    this.address = address;
    this.credentials = credentials;
    HttpClient.Builder client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    credentials.context().ifPresent(client::sslContext);
    http = client.build();
    channel =
        Grpc.newChannelBuilder(address, credentials.forChannel())
            .maxInboundMessageSize(16 << 20)
            .build();
  }

  /** The HTTP status and JSON body of a REST response. */
  public record RestResponse(int status, JsonNode body) {}

  public RestResponse get(String pathAndQuery) {
    return send(request(pathAndQuery).build());
  }

  public RestResponse post(String path, String document) {
    return send(
        request(path)
            .header("content-type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(document))
            .build());
  }

  public RestResponse post(String path, String document, UUID requestId) {
    return send(
        request(path)
            .header("content-type", "application/json")
            .header("tallyring-request-id", requestId.toString())
            .POST(HttpRequest.BodyPublishers.ofString(document))
            .build());
  }

  private HttpRequest.Builder request(String pathAndQuery) {
    String scheme = credentials.isEncrypted() ? "https://" : "http://";
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(scheme + address + pathAndQuery))
            .timeout(Duration.ofSeconds(CALL_SECONDS));
    credentials.token().ifPresent(token -> request.header("authorization", "Bearer " + token));
    return request;
  }

  private RestResponse send(HttpRequest request) {
    try {
      HttpResponse<byte[]> response = http.send(request, HttpResponse.BodyHandlers.ofByteArray());
      return new RestResponse(response.statusCode(), json.readTree(response.body()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }

  public CounterServiceGrpc.CounterServiceBlockingStub counters() {
    return CounterServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }

  /** An asynchronous stub without a deadline, for record streams. */
  public CounterServiceGrpc.CounterServiceStub streams() {
    return CounterServiceGrpc.newStub(channel);
  }

  public AdminServiceGrpc.AdminServiceBlockingStub admin() {
    return AdminServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Makes an idempotent admin call, and retries it while the cluster is unavailable. A newly
   * started cluster can be, if it saturates the machine.
   */
  public <T> T retrying(Function<AdminServiceGrpc.AdminServiceBlockingStub, T> call) {
    return await("an admin call to succeed")
        .pollInSameThread()
        .atMost(RETRY_TIMEOUT)
        .ignoreExceptionsMatching(
            failure -> RETRYABLE.contains(Status.fromThrowable(failure).getCode()))
        .until(() -> call.apply(admin()), response -> true);
  }

  /** Creates a namespace, with retries. An existing one may stem from an earlier attempt. */
  public void createNamespace(NamespaceDefinition.Builder definition) {
    CreateNamespaceRequest request =
        CreateNamespaceRequest.newBuilder().setNamespace(definition).build();
    try {
      retrying(admin -> admin.createNamespace(request));
    } catch (StatusRuntimeException failure) {
      if (failure.getStatus().getCode() != Status.Code.ALREADY_EXISTS) {
        throw failure;
      }
    }
  }

  /** An asynchronous stub without a deadline, for watches. */
  public AdminServiceGrpc.AdminServiceStub adminStream() {
    return AdminServiceGrpc.newStub(channel);
  }

  public TopKServiceGrpc.TopKServiceBlockingStub rankings() {
    return TopKServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }

  public Topology topology() {
    return TopologyServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
        .getTopology(GetTopologyRequest.getDefaultInstance())
        .getTopology();
  }

  /** The all-time counts of the keys. */
  public Map<String, Long> counts(String namespace, String metric, List<String> keys) {
    Map<String, Long> counts = new HashMap<>();
    for (int from = 0; from < keys.size(); from += KEYS_PER_CALL) {
      List<String> page = keys.subList(from, Math.min(from + KEYS_PER_CALL, keys.size()));
      counters()
          .withWaitForReady()
          .getCounts(
              GetCountsRequest.newBuilder()
                  .setNamespace(namespace)
                  .setMetric(metric)
                  .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
                  .addAllKeys(page.stream().map(ByteString::copyFromUtf8).toList())
                  .setRequireComplete(true)
                  .build())
          .getCountsList()
          .forEach(count -> counts.put(count.getKey().toStringUtf8(), count.getCount()));
    }
    return counts;
  }

  /** The number of increments applied by all ranges. */
  public long increments() {
    return admin().listRanges(ListRangesRequest.getDefaultInstance()).getRangesList().stream()
        .mapToLong(RangeStatus::getIncrements)
        .sum();
  }

  /**
   * Waits until rankings include everything that was acknowledged before this call. With many
   * namespaces, another query that was just polled can still lag by one collection period.
   */
  public void awaitFreshRankings(String namespace, String metric) {
    Instant now = Instant.now();
    GetTopKRequest request =
        GetTopKRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(metric)
            .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
            .setRequireComplete(true)
            .build();
    await("rankings as of " + now)
        // A range is briefly unavailable during a hand-off.
        .ignoreExceptionsMatching(
            failure -> Status.fromThrowable(failure).getCode() == Status.Code.UNAVAILABLE)
        .until(() -> {
          var asOf = rankings().getTopK(request).getLabel().getAsOfTime();
          return !Instant.ofEpochSecond(asOf.getSeconds(), asOf.getNanos()).isBefore(now);
        });
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
