package org.tallyring.systemtests.sharedcluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.PlainChannel;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.transport.credential.Credentials;

/** Writes through a stub whose channel has a retry policy of gRPC. */
@Tag(Tier.EXTENDED)
final class RetryPolicyIT {

  @RegisterExtension static final Processes processes = new Processes();

  private static final String ENVOY_ATTEMPT = "x-envoy-attempt-count";

  /**
   * Retries a request with an event id conflict. Its first attempt fails although its other rows
   * have counted, as it does when a response is lost.
   */
  private static final Map<String, ?> POLICY =
      Map.of(
          "methodConfig",
          List.of(
              Map.of(
                  "name",
                  List.of(Map.of("service", CounterServiceGrpc.SERVICE_NAME)),
                  "retryPolicy",
                  Map.of(
                      "maxAttempts",
                      3.0,
                      "initialBackoff",
                      "0.01s",
                      "maxBackoff",
                      "0.01s",
                      "backoffMultiplier",
                      1.0,
                      "retryableStatusCodes",
                      List.of("ALREADY_EXISTS")))));

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRetryCountsOnceOrIsRejected(boolean atShard) {
    try (Standalone cluster = Standalone.shared(processes)) {
      Tenant shop = new Tenant(cluster).create("'metrics':['clicks']");
      shop.record("{'key':'taken','metric':'clicks','delta':5,'event_id':'1'}");
      ManagedChannel channel =
          Grpc.newChannelBuilder(
                  atShard ? cluster.shardAddress(1) : cluster.address(),
                  InsecureChannelCredentials.create())
              .defaultServiceConfig(POLICY)
              .build();
      // The key must be in another range than the conflict, or its first attempt does not count.
      KeyHash hash = new KeyHash(shop.name());
      RangeTable table = new RangeTable(Standalone.RANGES);
      ToIntFunction<String> range = key -> table.rangeOf(hash.hash(key.getBytes(UTF_8)));
      String key =
          Stream.iterate("a", each -> each + "a")
              .filter(each -> range.applyAsInt(each) != range.applyAsInt("taken"))
              .findFirst()
              .orElseThrow();
      RecordRequest.Builder request =
          RecordRequest.newBuilder()
              .setNamespace(shop.name())
              .addIncrements(click("taken", "1"))
              .addIncrements(click(key, ""));
      var stub = CounterServiceGrpc.newBlockingStub(channel);
      try {
        assertThatThrownBy(() -> stub.record(request.build()))
            .hasMessageContainingAll("INVALID_ARGUMENT", "Set request_id");
        assertThatThrownBy(() -> stub.record(request.setIncrements(1, click(key, "2")).build()))
            .hasMessageContaining("ALREADY_EXISTS");
        request.setIncrements(1, click(key, "")).setRequestId(ByteString.copyFrom(new byte[16]));
        assertThatThrownBy(() -> stub.record(request.build()))
            .hasMessageContaining("ALREADY_EXISTS");
        assertThatThrownBy(() -> streamWithoutSession(channel))
            .hasMessageContainingAll("INVALID_ARGUMENT", "session_id");
      } finally {
        channel.shutdownNow();
      }

      assertThat(cluster.api().counts(shop.name(), "clicks", List.of(key))).containsEntry(key, 3L);
    }
  }

  @Test
  void aRetryOfAServiceMeshCountsOnceOrIsRejected() throws Exception {
    try (Standalone cluster = Standalone.shared(processes);
        HttpClient http = HttpClient.newHttpClient()) {
      Tenant shop = new Tenant(cluster).create("'metrics':['clicks']");
      URI events =
          URI.create("http://" + cluster.address() + "/v1/namespaces/" + shop.name() + "/events");
      List<String> outcomes = new ArrayList<>();
      for (String attempt : List.of("1", "2")) {
        Metadata mark = new Metadata();
        mark.put(Metadata.Key.of(ENVOY_ATTEMPT, Metadata.ASCII_STRING_MARSHALLER), attempt);
        var stub =
            cluster
                .api()
                .counters()
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(mark));
        for (String eventId : List.of("", "1")) {
          RecordRequest request =
              RecordRequest.newBuilder()
                  .setNamespace(shop.name())
                  .addIncrements(click("grpc", eventId))
                  .build();
          try {
            outcomes.add("applied " + stub.record(request).getApplied());
          } catch (StatusRuntimeException rejected) {
            outcomes.add(Errors.reasonOf(rejected).name());
          }
        }
        for (String key : List.of("", "request-1")) {
          HttpRequest request =
              HttpRequest.newBuilder(events)
                  .header(ENVOY_ATTEMPT, attempt)
                  .header("idempotency-key", key)
                  .POST(BodyPublishers.ofString("{\"key\":\"rest\",\"metric\":\"clicks\"}"))
                  .build();
          JsonNode body =
              new ObjectMapper().readTree(http.send(request, BodyHandlers.ofString()).body());
          // An error with `applied` would say that the write has not counted.
          outcomes.add(
              body.has("applied")
                  ? "applied " + body.get("applied")
                  : body.path("reason").asText());
        }
      }

      assertThat(outcomes.subList(0, 4)).containsOnly("applied 1");
      assertThat(outcomes.subList(4, 8))
          .containsExactly("ERROR_REASON_BAD_SESSION", "applied 0", "BAD_SESSION", "applied 0");
      assertThat(cluster.api().counts(shop.name(), "clicks", List.of("grpc", "rest")))
          .isEqualTo(Map.of("grpc", 2L, "rest", 2L));
    }
  }

  /** It has the status of an overload, which the shipped policy retries for 15 s. */
  @Test
  void aFullNamespaceFailsWithoutRetries() throws IOException {
    try (Standalone cluster = Standalone.shared(processes);
        PlainChannel channel = new PlainChannel(cluster.address(), Credentials.NONE)) {
      Tenant shop = new Tenant(cluster).create("'metrics':['clicks'],'max_keys':1");
      AtomicInteger calls = new AtomicInteger();
      await()
          .untilAsserted(() -> {
            String id = "request-%08d".formatted(calls.incrementAndGet());
            RecordRequest request =
                RecordRequest.newBuilder()
                    .setNamespace(shop.name())
                    .setRequestId(ByteString.copyFromUtf8(id))
                    .addIncrements(click(id, ""))
                    .build();
            assertThatThrownBy(() -> CounterServiceGrpc.newBlockingStub(channel).record(request))
                .hasMessageStartingWith("RESOURCE_EXHAUSTED");
          });

      assertThat(channel.retries()).isZero();
    }
  }

  /** A stream reports conflicts in responses, which no policy retries, so this sets the mark. */
  private static void streamWithoutSession(Channel channel) {
    Metadata retry = new Metadata();
    retry.put(Metadata.Key.of("grpc-previous-rpc-attempts", Metadata.ASCII_STRING_MARSHALLER), "1");
    ClientCalls.blockingUnaryCall(
        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(retry)),
        CounterServiceGrpc.getRecordStreamMethod(),
        CallOptions.DEFAULT,
        RecordStreamRequest.getDefaultInstance());
  }

  private static Increment.Builder click(String key, String eventId) {
    return Increment.newBuilder()
        .setMetric("clicks")
        .setKey(ByteString.copyFromUtf8(key))
        .setEventId(ByteString.copyFromUtf8(eventId));
  }
}
