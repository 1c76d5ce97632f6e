package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.proxy.Nginx;
import org.tallyring.testkit.Tier;

/** nginx would replace a final gRPC error that is too large with a retryable 502. */
@Tag(Tier.INTEGRATIONS)
final class ProxiedErrorsIT {

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void theErrorOfABatchOfAnySizeReachesTheCaller() throws IOException {
    try (Standalone cluster = Standalone.shared(processes);
        Nginx nginx = Nginx.start(processes, cluster.address());
        ClusterApi proxied = new ClusterApi(nginx.grpcAddress())) {
      Tenant shop = new Tenant(cluster).create("'metrics':['clicks']");
      cluster.awaitNamespace(shop.name());
      for (int rows : List.of(1, 100, 10_000)) {
        RecordRequest.Builder request = RecordRequest.newBuilder().setNamespace(shop.name());
        for (int row = 0; row < rows; row++) {
          request
              .addIncrementsBuilder()
              .setMetric("clikcs")
              .setKey(ByteString.copyFromUtf8("item-" + row));
        }

        Throwable failure = catchThrowable(() -> proxied.counters().record(request.build()));

        assertThat(Errors.reasonOf(failure))
            .as("%s rows: %s", rows, failure)
            .isEqualTo(ErrorReason.ERROR_REASON_METRIC_NOT_FOUND);
      }
    }
  }
}
