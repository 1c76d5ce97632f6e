package org.tallyring.aggregator.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Lists;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.Context;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.error.LoadShedding;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;

/** Tests admission over real connections. The shards never respond to the namespace default. */
final class OverloadTest {
  private static final Pattern CONTENT_LENGTH = Pattern.compile("content-length: (\\d+)");

  private final Map<String, Context> received = new ConcurrentHashMap<>();
  private final Map<String, ListenableFuture<RecordResponse>> flood = new LinkedHashMap<>();
  private RunningAggregator running;

  @BeforeEach
  void start() throws Exception {
    running = new RunningAggregator();
    running.servers.stubs.on(
        CounterServiceGrpc.getRecordMethod(),
        (request, call) -> {
          received.put(request.getIncrements(0).getKey().toStringUtf8(), Context.current());
          if (request.getNamespace().equals("other")) {
            call.onNext(RecordResponse.newBuilder().setApplied(1).build());
            call.onCompleted();
          }
        });
    // A probe that never runs looks like a congested thread.
    running.admission.watch(probe -> {});
  }

  @AfterEach
  void stop() throws Exception {
    running.close();
  }

  private void sendFlood(int calls) {
    sendFlood("default", calls);
  }

  private void sendFlood(String namespace, int calls) {
    for (int i = 0; i < calls; i++) {
      String key = "flood-" + flood.size();
      RecordRequest.Builder request = RecordRequest.newBuilder().setNamespace(namespace);
      request.addIncrementsBuilder().setMetric("clicks").setKey(ByteString.copyFromUtf8(key));
      flood.put(key, CounterServiceGrpc.newFutureStub(running.channel).record(request.build()));
    }
  }

  private List<String> shedCalls() {
    return flood.keySet().stream()
        .filter(
            key -> requireNonNull(flood.get(key)).isDone() && LoadShedding.isCauseOf(failure(key)))
        .toList();
  }

  private Throwable failure(String key) {
    return catchThrowable(requireNonNull(flood.get(key))::get);
  }

  private Socket connect() throws IOException {
    return new Socket(InetAddress.getLoopbackAddress(), running.aggregator.port());
  }

  private static String write(String namespace, String key) {
    String body = "{\"metric\":\"clicks\",\"key\":\"" + key + "\"}";
    return "POST /v1/namespaces/"
        + namespace
        + "/events HTTP/1.1\r\nhost: localhost\r\ncontent-length: "
        + body.length()
        + "\r\n\r\n"
        + body;
  }

  private static String exchange(Socket connection, String requests) throws IOException {
    connection.getOutputStream().write(requests.getBytes(US_ASCII));
    InputStream input = connection.getInputStream();
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      head.append(
          new String(new byte[] {input.readNBytes(1)[0]}, US_ASCII).toLowerCase(Locale.ROOT));
    }
    Matcher length = CONTENT_LENGTH.matcher(head);
    assertThat(length.find()).as(head.toString()).isTrue();
    return head + new String(input.readNBytes(Integer.parseInt(length.group(1))), US_ASCII);
  }

  @Test
  void theExcessIsRejectedWithoutReachingAShard() throws Exception {
    AtomicReference<String> rejection = new AtomicReference<>("");
    try (Socket connection = connect()) {
      await()
          .pollInSameThread()
          .until(() -> {
            sendFlood(50);
            return running.admission.isShedding();
          });
      await()
          .pollInSameThread()
          .until(() -> {
            sendFlood(50);
            rejection.set(exchange(connection, write("default", "rest")));
            return requireNonNull(rejection.get()).startsWith("http/1.1 429");
          });

      assertThat(rejection.get())
          .startsWith("http/1.1 429")
          .containsPattern("retry-after: [12]")
          .contains("\"reason\":\"OVERLOADED\"", "\"limit\":\"load\"");
      sendFlood(50);
      assertThat(exchange(connection, write("other", "bystander") + write("default", "pipelined")))
          .as("a rejection does not overtake an earlier response")
          .startsWith("http/1.1 200");
    }
    assertThat(running.get("/readyz").statusCode()).isEqualTo(200);
    List<String> rejected =
        await().pollInSameThread().until(this::shedCalls, keys -> !keys.isEmpty());
    assertThat(rejected).doesNotContainAnyElementsOf(received.keySet());
    assertThat(rejected)
        .map(key -> Errors.retryDelayOf(failure(key)).orElseThrow())
        .allSatisfy(
            delay -> assertThat(delay).isBetween(Duration.ofMillis(500), Duration.ofMillis(1_500)));
    await()
        .untilAsserted(() ->
            assertThat(running.get("/metrics").body())
                .contains("tallyring_shed_calls_total{namespace=\"default\""));
    assertThat(running.admission.problem().orElseThrow()).contains("default");
  }

  @Test
  void aCachedTopKPassesStalledScansWhileAnotherNamespaceIsShed() throws Exception {
    running.servers.stubs.on(ScanServiceGrpc.getScanMethod(), (request, call) -> {});
    QueryRequest.Builder scan =
        QueryRequest.newBuilder()
            .setMetric("clicks")
            .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
            .setRankKeys(true)
            .setK(10);
    await()
        .pollInSameThread()
        .until(() -> {
          for (int i = 0; i < 10; i++) {
            scan.setContains(ByteString.copyFromUtf8(flood.size() + "-" + i));
            var _ = QueryServiceGrpc.newFutureStub(running.channel).query(scan.build());
          }
          sendFlood("third", 50);
          return !shedCalls().isEmpty();
        });

    assertThat(running.get("/v1/namespaces/default/metrics/clicks/top-k?window=all").statusCode())
        .isEqualTo(200);
  }

  @Test
  void aCallThatIsCancelledInTheQueueNeverStarts() throws Exception {
    sendFlood(300);
    await().until(() -> !received.isEmpty());
    Lists.reverse(List.copyOf(flood.values())).forEach(call -> call.cancel(true));
    RecordRequest.Builder last = RecordRequest.newBuilder().setNamespace("other");
    last.addIncrementsBuilder().setKey(ByteString.copyFromUtf8("last"));
    var _ = CounterServiceGrpc.newBlockingStub(running.channel).record(last.build());
    await().until(() -> received.values().stream().allMatch(Context::isCancelled));

    assertThat(received).doesNotContainKey("flood-299");
  }

  @Test
  void aRestCallerThatHangsUpCancelsItsWrite() throws Exception {
    try (Socket connection = connect()) {
      connection.getOutputStream().write(write("default", "left").getBytes(US_ASCII));
      await().until(() -> received.containsKey("left"));
    }
    Context call = requireNonNull(received.get("left"));
    await().until(call::isCancelled);

    assertThat(requireNonNull(call.getDeadline()).isExpired())
        .as("it ended before its deadline")
        .isFalse();
  }

  @Test
  void theWriteOfARestCallerThatNeverWaitsReachesTheShard() throws Exception {
    for (int i = 0; i < 10; i++) {
      String key = "sent-" + i;
      try (Socket connection = connect()) {
        connection.getOutputStream().write(write("default", key).getBytes(US_ASCII));
      }
      await().until(() -> received.containsKey(key));
    }
  }

  @Test
  void anIsolatedNodeRejectsWritesAtOnce() throws Exception {
    AtomicBoolean isolated = new AtomicBoolean(true);
    running.aggregator.rejectWritesWhile(isolated::get);
    try (Socket connection = connect()) {
      assertThat(exchange(connection, write("other", "a")))
          .startsWith("http/1.1 503")
          .contains("NOT_READY", "retry at another node");
      isolated.set(false);
      assertThat(exchange(connection, write("other", "b"))).startsWith("http/1.1 200");
    }
    assertThat(received).containsOnlyKeys("b");
  }
}
