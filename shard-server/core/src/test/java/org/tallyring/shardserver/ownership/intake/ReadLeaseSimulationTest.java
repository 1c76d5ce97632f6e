package org.tallyring.shardserver.ownership.intake;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.coordination.Coordination.Epochs;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeHarness;

/**
 * Runs real ranges in virtual time. Shards take the range from owners that are never notified, and
 * suffer pauses, suspends, clock drift, slow messages and ZooKeeper outages. A read is stale if it
 * lacks an increment that was acknowledged before it began.
 */
final class ReadLeaseSimulationTest {

  private static final int SEEDS = 40;
  private static final long MILLI = 1_000_000;

  @Test
  void noReadIsStale() {
    int duringOutages = 0;
    int withheld = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      Simulation run = new Simulation(seed, ReadLease.TAKEOVER_WAIT);
      assertThat(run.stale).as("stale reads with seed %d", seed).isZero();
      duringOutages += run.servedWithoutZooKeeper;
      withheld += run.withheld;
    }
    assertThat(duringOutages).isPositive();
    assertThat(withheld).isPositive();
  }

  @Test
  void readsAreStaleWithoutTheWait() {
    assertThat(IntStream.range(0, SEEDS))
        .anyMatch(seed -> new Simulation(seed, Duration.ZERO).stale > 0);
  }

  private record Event(long at, long order, Runnable task) {}

  private static final class Simulation {
    private final Random random;
    private final Duration takeoverWait;
    private final PriorityQueue<Event> events =
        new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::order));
    private final InMemoryRangeStore store = new InMemoryRangeStore();
    private final InMemoryJournals journals = new InMemoryJournals(store, this::acknowledgeLater);
    private final List<Shard> shards = new ArrayList<>();

    private long now;
    private long scheduled;
    private long lastAcknowledgementAt;
    private long zooKeeperDownUntil;
    private long acknowledged;
    private int stale;
    private int withheld;
    private int servedWithoutZooKeeper;

    Simulation(int seed, Duration takeoverWait) {
      this.random = new Random(seed);
      this.takeoverWait = takeoverWait;
      takeOver();
      for (long time = 0; time < 20_000 * MILLI; time += random.nextLong(40 * MILLI)) {
        at(time, this::act);
      }
      for (Event event = events.poll(); event != null; event = events.poll()) {
        now = event.at();
        event.task().run();
      }
    }

    private void at(long time, Runnable task) {
      events.add(new Event(time, scheduled++, task));
    }

    /** Mostly short, but sometimes longer than a lease. */
    private long latency() {
      return random.nextLong((random.nextInt(30) == 0 ? 900 : 3) * MILLI);
    }

    private void acknowledgeLater(Runnable acknowledgement) {
      lastAcknowledgementAt = Math.max(lastAcknowledgementAt, now + latency());
      at(lastAcknowledgementAt, acknowledgement);
    }

    private void act() {
      Shard newest = shards.get(shards.size() - 1);
      Shard recent = shards.get(Math.max(0, shards.size() - 1 - random.nextInt(3)));
      int choice = random.nextInt(200);
      if (choice < 2) {
        takeOver();
      } else if (choice < 3) {
        handOff(recent);
      } else if (choice < 4) {
        recent.suspend(random.nextLong(1_200 * MILLI));
      } else if (choice < 6) {
        recent.pausedUntil = Math.max(recent.pausedUntil, now + random.nextLong(1_200 * MILLI));
      } else if (choice < 7) {
        zooKeeperDownUntil = now + 3_000 * MILLI;
      } else if (choice < 50) {
        write(random.nextInt(8) == 0 ? recent : newest);
      } else if (choice < 80) {
        // The query of another range, which sends a proof that this one may use later.
        recent.execute(recent.leases::recentProof);
      } else {
        read(recent);
      }
    }

    private void takeOver() {
      var _ = new Shard().range.term().open(journals, List.of());
    }

    /** The owner may have lost the range already, so its surrender may be outdated. */
    private void handOff(Shard owner) {
      Shard target = new Shard();
      target.range.term().follow(journals);
      var _ = owner.range.term().release().thenComposeAsync(target.range.term()::take, target);
    }

    private void write(Shard shard) {
      shard.range.submit(
          new Submission(
              RangeHarness.session(0),
              ReceivedBatch.of(RangeHarness.batch(1, "key")),
              RangeHarness.NAMESPACE,
              response ->
                  acknowledged += response.getOutcome() == Outcome.OUTCOME_APPLIED ? 1 : 0));
    }

    private void read(Shard shard) {
      long expected = acknowledged;
      boolean needsJournal = now < zooKeeperDownUntil && now > zooKeeperDownUntil - 1_000 * MILLI;
      boolean believesItServes = shard.range.state() == RangeState.SERVING;
      var _ =
          shard
              .range
              .read(engine -> engine.stats().increments())
              .thenAccept(count -> {
                if (count == null) {
                  withheld += believesItServes ? 1 : 0;
                } else {
                  stale += count < expected ? 1 : 0;
                  servedWithoutZooKeeper += needsJournal ? 1 : 0;
                }
              });
    }

    /** One ownership term in a process of its own, and its event loop. */
    private final class Shard implements Executor {
      private final double clockSpeed = 0.955 + 0.09 * random.nextDouble();
      private final long clockOffset = random.nextLong();
      private final Queue<Runnable> tasks = new ArrayDeque<>();
      private final ReadLeases leases =
          new ReadLeases(
              this::nanos,
              () -> Instant.ofEpochMilli((long) (now * clockSpeed) / MILLI),
              this::schedule,
              this::epochs,
              rangeId -> 0);
      private final RangeHandle range;
      private long pausedUntil;
      private long suspendedUntil;
      private long suspendedNanos;

      Shard() {
        range =
            RangeHarness.newRange(
                "shard-" + shards.size(),
                Long.MAX_VALUE,
                () -> Instant.ofEpochMilli(RangeHarness.NOON),
                this,
                leases);
        shards.add(this);
      }

      /** A pause in which the monotonic clock stops. */
      void suspend(long nanos) {
        if (now >= pausedUntil) {
          pausedUntil = now + nanos;
          suspendedUntil = pausedUntil;
          suspendedNanos += nanos;
        }
      }

      private long nanos() {
        return clockOffset + (long) ((Math.max(now, suspendedUntil) - suspendedNanos) * clockSpeed);
      }

      @Override
      public void execute(Runnable task) {
        tasks.add(task);
        at(now, this::runNext);
      }

      private void runNext() {
        if (now < pausedUntil) {
          at(pausedUntil, this::runNext);
        } else {
          tasks.remove().run();
        }
      }

      private void schedule(Runnable task, Duration delay) {
        Duration actual = delay.equals(ReadLease.TAKEOVER_WAIT) ? takeoverWait : delay;
        at(now + (long) (actual.toNanos() / clockSpeed), () -> execute(task));
      }

      private CompletableFuture<Epochs> epochs() {
        CompletableFuture<Epochs> response = new CompletableFuture<>();
        if (now >= zooKeeperDownUntil) {
          at(
              now + latency(),
              () -> {
                long epoch = store.record(RangeHarness.RANGE).getEpoch();
                Epochs read = rangeId -> CompletableFuture.completedFuture(epoch);
                at(now + latency(), () -> execute(() -> response.complete(read)));
              });
        }
        return response;
      }
    }
  }
}
