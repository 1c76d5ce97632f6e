package org.tallyring.load;

import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.tallyring.client.WindowSelection;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.WatchTopKResponse;
import org.tallyring.topology.window.WindowLevel;

/**
 * Follow the ranking of the current hour as long as the load lasts, a few hundred on a connection:
 * as browsers do behind a service, which are many and of whom nobody waits for an answer.
 */
final class TopKWatchers implements Worker {

  private static final int ON_A_CONNECTION = 500;

  private final Destination destination;
  private final ReadPlan plan;
  private final Outcomes outcomes;

  /** All of a plan. */
  TopKWatchers(Destination destination, ReadPlan plan, Outcomes outcomes) {
    this.destination = destination;
    this.plan = plan;
    this.outcomes = outcomes;
  }

  @Override
  public void work(Window window, Clock clock) throws InterruptedException {
    GetTopKRequest request =
        GetTopKRequest.newBuilder()
            .setNamespace(destination.namespace())
            .setMetric(destination.metrics().get(0))
            .setWindow(WindowSelection.current(WindowLevel.HOUR).toSelector())
            .setK(plan.k())
            .build();
    CountDownLatch over = new CountDownLatch(1);
    List<ShardChannels> connections = new ArrayList<>();
    try (NetworkLoop loop = NetworkLoop.start("watchers")) {
      try {
        for (int i = 0; i < plan.watchers(); i++) {
          if (i % ON_A_CONNECTION == 0) {
            connections.add(ShardChannels.on(loop, destination.visitor().credentials()));
          }
          TopKServiceGrpc.newStub(
                  connections.get(connections.size() - 1).channel(destination.server()))
              .watchTopK(request, new Watcher(over));
        }
        loop.schedule(over::countDown, Duration.ofNanos(window.untilNanos() - clock.nanoTime()));
        over.await();
      } finally {
        // Each watch ends with its connection, which is no failure any more.
        over.countDown();
        connections.forEach(ShardChannels::close);
      }
    }
  }

  private final class Watcher implements StreamObserver<WatchTopKResponse> {

    private final CountDownLatch over;

    Watcher(CountDownLatch over) {
      this.over = over;
    }

    @Override
    public void onNext(WatchTopKResponse ranking) {}

    @Override
    public void onError(Throwable failure) {
      if (over.getCount() > 0) {
        outcomes.failed("WatchTopK: " + FailureReasons.of(failure));
      }
    }

    @Override
    public void onCompleted() {}
  }
}
