package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.driver.PlainChannel;
import org.tallyring.systemtests.proxy.Link;

/**
 * Writes as the gRPC guide teaches, through a TCP load balancer, and kills the node that serves the
 * calls. Only the service config retries them.
 */
final class StubFailoverScenario {

  private static final String NAMESPACE = "stubs";
  private static final int CALLS_PER_PHASE = 20;

  /** Enough for every call to span all nodes. */
  private static final List<String> KEYS =
      IntStream.range(0, 40).mapToObj(i -> "key-" + i).toList();

  private final List<Future<RecordResponse>> calls = new ArrayList<>();

  private StubFailoverScenario() {}

  /** Leaves node-3 dead. */
  static void run(ProcessCluster cluster)
      throws IOException, ExecutionException, InterruptedException {
    NamespaceDefinition.Builder namespace = NamespaceDefinition.newBuilder().setName(NAMESPACE);
    namespace.addMetricsBuilder().setName("clicks");
    cluster.api().createNamespace(namespace);
    StubFailoverScenario writer = new StubFailoverScenario();
    try (Link balancer =
            Link.toFirstOf(
                InetAddress.getByName("127.0.0.9"), List.of(port(cluster, 2), port(cluster, 0)));
        PlainChannel channel =
            new PlainChannel("127.0.0.9:" + balancer.port(), cluster.security().credentials())) {
      writer.send(channel);
      writer.assertEveryRowCounted();

      // These calls count, but their responses are lost.
      balancer.dropResponses();
      writer.send(channel);
      await().ignoreExceptions().until(() -> counts(cluster).equals(writer.expectedCounts()));
      // These are in flight at the kill, and the next ones meet the failover.
      writer.send(channel);
      cluster.role("node-3").kill9();
      balancer.reset();
      writer.send(channel);

      writer.assertEveryRowCounted();
      assertThat(channel.retries()).isGreaterThanOrEqualTo(CALLS_PER_PHASE);
    }
    assertThat(await().ignoreExceptions().until(() -> counts(cluster), any -> true))
        .isEqualTo(writer.expectedCounts());
  }

  private void send(PlainChannel channel) {
    for (int i = 0; i < CALLS_PER_PHASE; i++) {
      RecordRequest.Builder request =
          RecordRequest.newBuilder()
              .setNamespace(NAMESPACE)
              .setRequestId(ByteString.copyFromUtf8("request-%08d".formatted(calls.size())));
      KEYS.forEach(key ->
          request.addIncrementsBuilder().setMetric("clicks").setKey(ByteString.copyFromUtf8(key)));
      calls.add(CounterServiceGrpc.newFutureStub(channel).record(request.build()));
    }
  }

  /** No call may fail, or succeed with a row in doubt. */
  private void assertEveryRowCounted() throws ExecutionException, InterruptedException {
    for (Future<RecordResponse> call : calls) {
      RecordResponse response = call.get();
      assertThat(response.getApplied() + response.getDuplicate()).isEqualTo(KEYS.size());
    }
  }

  private Map<String, Long> expectedCounts() {
    return KEYS.stream().collect(Collectors.toMap(key -> key, key -> (long) calls.size()));
  }

  private static Map<String, Long> counts(ProcessCluster cluster) {
    return cluster.api().counts(NAMESPACE, "clicks", KEYS);
  }

  private static int port(ProcessCluster cluster, int node) {
    String address = cluster.aggregatorAddresses().get(node);
    return Integer.parseInt(address.substring(address.indexOf(':') + 1));
  }
}
