package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** The generated stubs have the defaults and the event ids of REST. */
@Tag(Tier.EXTENDED)
final class PlainStubIT {

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void takesStringsAsEventIdsAndReadsAllTimeByDefault() {
    try (Standalone cluster = Standalone.shared(processes)) {
      Tenant shop = new Tenant(cluster).create("'metrics':['clicks']");
      ByteString key = ByteString.copyFromUtf8("a");
      for (String id :
          new String[] {"3f2b8c1e-7a54-4d09-9c33-5e1f0a6b7d21", "order/2026/000000017"}) {
        Increment.Builder click =
            Increment.newBuilder()
                .setMetric("clicks")
                .setKey(key)
                .setDelta(2)
                .setEventId(ByteString.copyFromUtf8(id));
        assertThat(
                cluster
                    .api()
                    .counters()
                    .record(
                        RecordRequest.newBuilder()
                            .setNamespace(shop.name())
                            .addIncrements(click)
                            .build())
                    .getApplied())
            .isOne();
        shop.record("{'key':'a','metric':'clicks','delta':2,'event_id':'" + id + "'}");
      }

      GetCountsRequest counts =
          GetCountsRequest.newBuilder()
              .setNamespace(shop.name())
              .setMetric("clicks")
              .addKeys(key)
              .build();
      GetTopKRequest top =
          GetTopKRequest.newBuilder().setNamespace(shop.name()).setMetric("clicks").build();
      assertThat(cluster.api().counters().getCounts(counts).getCounts(0).getCount()).isEqualTo(4);
      await()
          .untilAsserted(() ->
              assertThat(cluster.api().rankings().getTopK(top).getItemsList())
                  .extracting(item -> item.getCount())
                  .containsExactly(4L));
    }
  }
}
