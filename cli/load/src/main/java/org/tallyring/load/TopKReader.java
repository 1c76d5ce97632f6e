package org.tallyring.load;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc.TopKServiceStub;

/**
 * Reads the current hour's ranking on schedule, over its own connection.
 *
 * <p>The connection's I/O thread also schedules the reads and records their latency. A separate
 * thread would add two wake-ups per read, which take a few tenths of a millisecond on busy cores
 * and would be attributed to the cluster.
 */
final class TopKReader implements Worker {

  private static final int DEADLINE_SECONDS = 30;

  private final Destination destination;
  private final ReadPlan plan;
  private final int number;
  private final Outcomes outcomes;

  /**
   * @param number the reader's index among the plan's readers
   */
  TopKReader(Destination destination, ReadPlan plan, int number, Outcomes outcomes) {
    this.destination = destination;
    this.plan = plan;
    this.number = number;
    this.outcomes = outcomes;
  }

  @Override
  public void work(Window window, Clock clock) throws InterruptedException {
    try (NetworkLoop loop = NetworkLoop.start("reader-" + number);
        ShardChannels channels = ShardChannels.on(loop, destination.visitor().credentials())) {
      Channel channel = new ReopeningChannel(() -> channels.channel(destination.server()));
      ReadLoop readLoop = new ReadLoop(TopKServiceGrpc.newStub(channel), window, clock, loop);
      loop.execute(readLoop::next);
      try {
        readLoop.done.await();
      } finally {
        // Stop the reads after an interrupt too, because every call on the closed channel would
        // fail immediately.
        readLoop.done.countDown();
      }
    }
  }

  /** Issues the reads one at a time, on the loop. */
  private final class ReadLoop {

    private final CountDownLatch done = new CountDownLatch(1);
    private final TopKServiceStub stub;
    private final Window window;
    private final Clock clock;
    private final NetworkLoop loop;
    private final Schedule schedule;
    private final GetTopKRequest request = destination.currentRanking(plan.k());
    private long readsStarted;

    ReadLoop(TopKServiceStub stub, Window window, Clock clock, NetworkLoop loop) {
      this.stub = stub;
      this.window = window;
      this.clock = clock;
      this.loop = loop;
      schedule = Schedule.part(plan.rate(), window.startNanos(), number, plan.readers());
    }

    void next() {
      long now = clock.nanoTime();
      long due = schedule.isPaced() ? schedule.dueAt(readsStarted) : now;
      if (done.getCount() == 0) {
        return;
      }
      if (window.isOver(now)) {
        done.countDown();
      } else if (due - now > 0) {
        loop.schedule(this::next, Duration.ofNanos(due - now));
      } else {
        readsStarted++;
        stub.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
            .getTopK(request, new ResponseObserver(due));
      }
    }

    private final class ResponseObserver implements StreamObserver<GetTopKResponse> {

      private final long dueNanos;

      ResponseObserver(long dueNanos) {
        this.dueNanos = dueNanos;
      }

      @Override
      public void onNext(GetTopKResponse response) {
        outcomes.reads().record(dueNanos, clock.nanoTime());
      }

      @Override
      public void onError(Throwable failure) {
        outcomes.failed("GetTopK: " + FailureReasons.of(failure));
        // A call can fail synchronously, so starting the next one directly could recurse.
        loop.execute(ReadLoop.this::next);
      }

      @Override
      public void onCompleted() {
        loop.execute(ReadLoop.this::next);
      }
    }
  }
}
