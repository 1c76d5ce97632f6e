package org.tallyring.load;

import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.WatchTopKResponse;

/**
 * Subscribes to the current hour's ranking for the duration of the load, with 500 watches per
 * connection. It simulates many browsers behind a service, and measures no latency.
 */
final class TopKWatchers implements Worker {

  private static final int WATCHES_PER_CONNECTION = 500;

  private final Destination destination;
  private final ReadPlan plan;
  private final Outcomes outcomes;

  TopKWatchers(Destination destination, ReadPlan plan, Outcomes outcomes) {
    this.destination = destination;
    this.plan = plan;
    this.outcomes = outcomes;
  }

  @Override
  public void work(Window window, Clock clock) throws InterruptedException {
    GetTopKRequest request = destination.currentRanking(plan.k());
    CountDownLatch done = new CountDownLatch(1);
    List<ShardChannels> connections = new ArrayList<>();
    try (NetworkLoop loop = NetworkLoop.start("watchers")) {
      try {
        for (int i = 0; i < plan.watchers(); i++) {
          if (i % WATCHES_PER_CONNECTION == 0) {
            connections.add(ShardChannels.on(loop, destination.visitor().credentials()));
          }
          TopKServiceGrpc.newStub(
                  connections.get(connections.size() - 1).channel(destination.server()))
              .watchTopK(request, new Watcher(done));
        }
        loop.schedule(done::countDown, Duration.ofNanos(window.untilNanos() - clock.nanoTime()));
        done.await();
      } finally {
        // Closing the connections fails the watches, which must not count as errors.
        done.countDown();
        connections.forEach(ShardChannels::close);
      }
    }
  }

  private final class Watcher implements StreamObserver<WatchTopKResponse> {

    private final CountDownLatch done;

    Watcher(CountDownLatch done) {
      this.done = done;
    }

    @Override
    public void onNext(WatchTopKResponse ranking) {}

    @Override
    public void onError(Throwable failure) {
      if (done.getCount() > 0) {
        outcomes.failed("WatchTopK: " + FailureReasons.of(failure));
      }
    }

    @Override
    public void onCompleted() {}
  }
}
