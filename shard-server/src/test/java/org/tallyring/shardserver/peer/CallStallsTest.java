package org.tallyring.shardserver.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class CallStallsTest {

  private static final String PROBE = "probe";

  private final String address = InProcessServerBuilder.generateName();
  private final List<StreamObserver<HealthCheckResponse>> held = new ArrayList<>();
  private final PeerChannels peers =
      new PeerChannels(name -> InProcessChannelBuilder.forName(name).directExecutor());
  private final Server server;
  private boolean answersProbes;
  private int probes;

  CallStallsTest() throws IOException {
    server =
        InProcessServerBuilder.forName(address)
            .directExecutor()
            .addService(
                new HealthGrpc.HealthImplBase() {
                  @Override
                  public void check(
                      HealthCheckRequest request, StreamObserver<HealthCheckResponse> call) {
                    if (answersProbes && request.getService().equals(PROBE)) {
                      respond(call);
                    } else {
                      held.add(call);
                    }
                  }
                })
            .build()
            .start();
  }

  @AfterEach
  void close() {
    peers.close();
    server.shutdownNow();
  }

  private static void respond(StreamObserver<HealthCheckResponse> call) {
    call.onNext(HealthCheckResponse.getDefaultInstance());
    call.onCompleted();
  }

  private CompletableFuture<?> call(String service) {
    probes += service.equals(PROBE) ? 1 : 0;
    return Calls.toFuture(
        HealthGrpc.newFutureStub(peers.channel(address))
            .check(HealthCheckRequest.newBuilder().setService(service).build()));
  }

  private Set<String> check(int times) {
    Set<String> stalled = Set.of();
    for (int i = 0; i < times; i++) {
      stalled = peers.stalls().check(Set.of(address), silent -> call(PROBE));
    }
    return stalled;
  }

  @Test
  void aConnectionThatIgnoresAProbeIsStalledUntilItResponds() {
    assertThat(call("work")).isNotDone();

    assertThat(check(CallStalls.CHECKS_UNTIL_STALLED - 1)).isEmpty();
    assertThat(check(1)).containsExactly(address);
    assertThat(probes).isEqualTo(1);
    respond(held.get(0));
    assertThat(check(1)).isEmpty();
  }

  @Test
  void aSlowCallCostsOneProbe() {
    answersProbes = true;
    assertThat(call("work")).isNotDone();

    assertThat(check(2 * CallStalls.CHECKS_UNTIL_STALLED)).isEmpty();
    assertThat(probes).isEqualTo(1);
  }
}
