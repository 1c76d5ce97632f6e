package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.ClientCalls;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetRankRequest;
import org.tallyring.proto.v1.ReadRoundServiceGrpc;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;

/** Checks that a call leaves the heap with its caller, although the shards never respond. */
final class CancelledCallsTest {
  private static final int CALLS = 300;
  private static final ByteString KEY = ByteString.copyFromUtf8("key");
  private static final WindowSelector ALL_TIME =
      WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL).build();
  private static final Pattern CONTEXTS =
      Pattern.compile("(\\d+) +\\d+ +org.tallyring.aggregator.port.GrpcExchange\\s");

  private RunningAggregator running;
  private long timeoutMillis = TimeUnit.HOURS.toMillis(1);

  @BeforeEach
  void start() throws Exception {
    running = new RunningAggregator();
    running.servers.stubs.on(CounterServiceGrpc.getRecordMethod(), (request, call) -> {});
    running.servers.stubs.on(CounterServiceGrpc.getGetCountsMethod(), (request, call) -> {});
    running.servers.stubs.on(ScanServiceGrpc.getScanMethod(), (request, call) -> {});
    running.servers.stubs.on(ReadRoundServiceGrpc.getReadRoundMethod(), (request, call) -> {});
  }

  @AfterEach
  void stop() {
    running.close();
  }

  /** The histogram follows a full collection, so it has only reachable objects. */
  private static int reachableRequests() throws JMException {
    Object histogram =
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                "gcClassHistogram",
                new Object[] {new String[0]},
                new String[] {String[].class.getName()});
    Matcher line = CONTEXTS.matcher(histogram.toString());
    return line.find() ? Integer.parseInt(line.group(1)) : 0;
  }

  private <Q> Future<?> call(MethodDescriptor<Q, ?> method, Q request) {
    CallOptions options =
        CallOptions.DEFAULT.withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS);
    return ClientCalls.futureUnaryCall(running.channel.newCall(method, options), request);
  }

  private Future<?> call(String kind) {
    RecordRequest.Builder write = RecordRequest.newBuilder();
    write.addIncrementsBuilder().setMetric("clicks").setKey(KEY);
    return switch (kind) {
      case "write" -> call(CounterServiceGrpc.getRecordMethod(), write.build());
      case "count" ->
          call(
              CounterServiceGrpc.getGetCountsMethod(),
              GetCountsRequest.newBuilder().setWindow(ALL_TIME).addKeys(KEY).build());
      default ->
          call(
              TopKServiceGrpc.getGetRankMethod(),
              GetRankRequest.newBuilder().setWindow(ALL_TIME).setKey(KEY).build());
    };
  }

  /** Returns once the server's event loop has handled all that was sent on the connection. */
  private void awaitServer() {
    for (int turn = 0; turn < 5; turn++) {
      var _ =
          HealthGrpc.newBlockingStub(running.channel)
              .check(HealthCheckRequest.getDefaultInstance());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"write", "count", "rank"})
  void aCancelledCallIsUnreachable(String kind) throws Exception {
    awaitServer();
    int before = reachableRequests();
    List<Future<?>> calls = new ArrayList<>();
    for (int i = 0; i < CALLS; i++) {
      calls.add(call(kind));
    }
    awaitServer();
    assertThat(reachableRequests()).as("running or queued").isGreaterThan(CALLS * 9 / 10);

    calls.forEach(call -> call.cancel(true));
    awaitServer();

    assertThat(reachableRequests() - before).isLessThan(CALLS / 30);
  }

  @ParameterizedTest
  @ValueSource(strings = {"write", "count", "rank"})
  void aCallThatExpiresBeforeTheServerReadsItIsUnreachable(String kind) throws Exception {
    awaitServer();
    int before = reachableRequests();
    CompletableFuture<Void> resumed = new CompletableFuture<>();
    running.aggregator.eventLoops().forEach(loop -> loop.execute(resumed::join));
    try {
      expire(kind, 100);
    } finally {
      resumed.complete(null);
    }
    awaitServer();

    assertThat(reachableRequests() - before).isLessThan(CALLS / 30);
  }

  @ParameterizedTest
  @ValueSource(strings = {"write", "count", "rank"})
  void anExpiredCallIsUnreachable(String kind) throws Exception {
    awaitServer();
    int before = reachableRequests();
    for (int millis = 2; millis <= 256; millis *= 2) {
      expire(kind, millis);
    }
    awaitServer();

    assertThat(reachableRequests() - before).isLessThan(CALLS / 30);
  }

  /** Each expired call stays on the heap until two tasks of its event loop have run. */
  @Test
  void aBacklogOfExpiredCallsIsReadInSmallParts() {
    awaitServer();
    CompletableFuture<Void> resumed = new CompletableFuture<>();
    running.aggregator.eventLoops().forEach(loop -> loop.execute(resumed::join));
    try {
      for (int round = 0; round < 30; round++) {
        expire("write", 100);
      }
    } finally {
      resumed.complete(null);
    }
    Future<?> last =
        HealthGrpc.newFutureStub(running.channel).check(HealthCheckRequest.getDefaultInstance());
    int mostTasks = 0;
    while (!last.isDone()) {
      for (EventExecutor loop : running.aggregator.eventLoops()) {
        mostTasks = Math.max(mostTasks, ((SingleThreadEventExecutor) loop).pendingTasks());
      }
    }

    assertThat(mostTasks).isLessThan(5_000);
  }

  private void expire(String kind, int millis) {
    timeoutMillis = millis;
    List<Future<?>> calls = Stream.<Future<?>>generate(() -> call(kind)).limit(CALLS).toList();
    await().until(() -> calls.stream().allMatch(Future::isDone));
  }
}
