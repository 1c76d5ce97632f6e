package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.tallyring.aggregator.server.AggregatorConfig;
import org.tallyring.aggregator.server.AggregatorServer;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.DeleteMetricRequest;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.shardserver.history.StorageFormat;

/** An aggregator never reads the counts of one metric with the scale of another of that name. */
final class RecreatedMetricTest {

  enum Read {
    COLLECTED(QueryRequest.newBuilder()),
    SCANNED(QueryRequest.newBuilder().setPrefix(ByteString.copyFromUtf8("a"))),
    LOOKED_UP(QueryRequest.newBuilder().addKeys(ByteString.copyFromUtf8("a")));

    final QueryRequest request;

    Read(QueryRequest.Builder request) {
      this.request = request.setNamespace("shop").setMetric("cost").build();
    }
  }

  @AutoClose("shutdownNow")
  private ManagedChannel channel;

  @AutoClose private AggregatorServer aggregator;
  @AutoClose private ArchivedShop shop;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    shop = new ArchivedShop(directory, 2, StorageFormat.LATEST);
    shop.create("shop");
    shop.run("metric create cost --namespace shop");
    aggregator =
        AggregatorServer.start(
            new AggregatorConfig(
                "127.0.0.1",
                0,
                List.of(shop.address()),
                InstantSource.system(),
                new PrometheusMeterRegistry(PrometheusConfig.DEFAULT)));
    aggregator.complete().join();
    channel =
        ManagedChannelBuilder.forAddress("127.0.0.1", aggregator.port()).usePlaintext().build();
  }

  @ParameterizedTest
  @EnumSource
  void afterARecreationThroughAnotherServer(Read read) {
    recreateRepeatedly(shop.channel(), read);
  }

  @ParameterizedTest
  @EnumSource
  void afterARecreationThroughItself(Read read) {
    recreateRepeatedly(channel, read);
  }

  private void recreateRepeatedly(ManagedChannel server, Read read) {
    var admin = AdminServiceGrpc.newBlockingStub(server);
    for (int scale : List.of(2, 0, 3, 1)) {
      admin.deleteMetric(
          DeleteMetricRequest.newBuilder().setNamespace("shop").setMetric("cost").build());
      admin.createMetric(
          CreateMetricRequest.newBuilder().setNamespace("shop").setMetric(cost(scale)).build());
      recordAndReadSeven(read, scale);
    }
  }

  @ParameterizedTest
  @EnumSource
  void afterARecreationOfItsNamespace(Read read) {
    var admin = AdminServiceGrpc.newBlockingStub(shop.channel());
    for (int scale : List.of(2, 0, 3)) {
      admin.deleteNamespace(DeleteNamespaceRequest.newBuilder().setName("shop").build());
      admin.createNamespace(
          CreateNamespaceRequest.newBuilder()
              .setNamespace(
                  NamespaceDefinition.newBuilder().setName("shop").addMetrics(cost(scale)))
              .build());
      recordAndReadSeven(read, scale);
    }
  }

  private static MetricDefinition cost(int scale) {
    return MetricDefinition.newBuilder().setName("cost").setScale(scale).build();
  }

  /** A cached result may be that of the deleted metric, or precede the increment. */
  private void recordAndReadSeven(Read read, int scale) {
    shop.awaitView("shop");
    Amount seven = Amount.newBuilder().setDecimal("7").build();
    shop.record(
        "shop", List.of(ArchivedShop.click("a").clearMetric().putAmounts("cost", seven).build()));
    await()
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          QueryResponse response = QueryServiceGrpc.newBlockingStub(channel).query(read.request);
          if (response.getTotalCount() == 0) {
            return false;
          }
          assertThat(BigDecimal.valueOf(response.getTotalCount(), response.getLabel().getScale()))
              .isEqualByComparingTo("7");
          return response.getLabel().getScale() == scale;
        });
  }
}
