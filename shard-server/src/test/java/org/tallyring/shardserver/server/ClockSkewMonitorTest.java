package org.tallyring.shardserver.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.TellTimeRequest;
import org.tallyring.proto.internal.v1.TellTimeResponse;
import org.tallyring.shardserver.coordination.InMemoryCluster;
import org.tallyring.shardserver.grpc.InProcessGrpc;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.peer.PeerChannels;

/** Tests the skew calculation. Each offset is how far this clock is ahead of another. */
final class ClockSkewMonitorTest {

  private static final long OFF = 600_000;

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  @Test
  void aSingleShardHasNoSkew() {
    assertThat(ClockSkewMonitor.median(0, List.of())).isZero();
  }

  @Test
  void theControllersClockBreaksATie() {
    assertThat(ClockSkewMonitor.median(OFF, List.of(OFF))).isEqualTo(OFF);
    assertThat(ClockSkewMonitor.median(0, List.of(-OFF))).as("the controller's own").isZero();
  }

  @Test
  void rejectsAProbeThatSpansAPauseOrAClockChange() {
    assertThat(ClockSkewMonitor.ahead(1_000, 1_010, 1_020)).isZero();
    assertThat(ClockSkewMonitor.ahead(1_000, 1_500, 1_000)).isEqualTo(-500);
    // The machine was suspended during the probe.
    assertThatThrownBy(() -> ClockSkewMonitor.ahead(1_000, 1_010, OFF))
        .hasMessageContaining("expected: 0-1000");
    assertThatThrownBy(() -> ClockSkewMonitor.ahead(OFF, OFF, 1_000))
        .hasMessageContaining("expected: 0-1000");
  }

  @Test
  void theMajorityOfClocksDeterminesTheSkew() {
    assertThat(ClockSkewMonitor.median(OFF, List.of(OFF, OFF + 3)))
        .as("ours is wrong")
        .isEqualTo(OFF);
    assertThat(ClockSkewMonitor.median(2, List.of(2L, -OFF))).as("another one is").isEqualTo(0);
    assertThat(ClockSkewMonitor.median(-OFF, List.of(-OFF, 1L, 2L)))
        .as("the controller's is")
        .isZero();
    assertThat(ClockSkewMonitor.median(0, List.of(-OFF, -OFF, -OFF)))
        .as("ours is, and we are the controller")
        .isEqualTo(-OFF);
  }

  @ParameterizedTest
  @CsvSource({"0, 3", "5000, 32"})
  void probesAllShardsOnlyIfASampleDisagrees(long skewMillis, int expectedProbes) {
    AtomicInteger probes = new AtomicInteger();
    grpc.serve(
        "clock",
        server ->
            server.addService(
                new RangeServiceGrpc.RangeServiceImplBase() {
                  @Override
                  public void tellTime(
                      TellTimeRequest request, StreamObserver<TellTimeResponse> call) {
                    probes.incrementAndGet();
                    call.onNext(TellTimeResponse.getDefaultInstance());
                    call.onCompleted();
                  }
                }));
    InMemoryCluster cluster = new InMemoryCluster();
    for (int i = 0; i < 30; i++) {
      cluster
          .connect(1, Runnable::run)
          .join(
              Member.newBuilder()
                  .setId("s" + i)
                  .setAddress("clock")
                  .setStorageFormat(StorageFormat.LATEST)
                  .build());
    }
    // A cold JVM can exceed the probe timeout.
    ClientInterceptor noDeadline =
        new ClientInterceptor() {
          @Override
          public <Q, R> ClientCall<Q, R> interceptCall(
              MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return next.newCall(method, options.withDeadline(null));
          }
        };
    try (PeerChannels peers =
        new PeerChannels(
            name -> InProcessChannelBuilder.forName(name).directExecutor().intercept(noDeadline))) {
      ClockSkewMonitor monitor =
          new ClockSkewMonitor(
              "s0",
              cluster.connect(1, Runnable::run),
              peers,
              () -> Instant.ofEpochMilli(skewMillis),
              () -> {});

      monitor.requireSynchronized();

      assertThat(monitor.error()).hasMillis(skewMillis);
      assertThat(probes).hasValue(expectedProbes);
    }
  }
}
