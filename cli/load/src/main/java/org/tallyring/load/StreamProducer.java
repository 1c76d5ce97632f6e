package org.tallyring.load;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.client.RecordFailure;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.load.keys.ZipfKeys;

/**
 * Sends through the client library, creating each key on demand as a service would. Reading a
 * million precomputed keys would cause cache misses that would be attributed to the library. Unless
 * callers wait, only increments whose latency is sampled have a future.
 */
final class StreamProducer implements Target {

  /** Less than 0.1 ms at several million increments per second. */
  private static final int BURST = 256;

  private static final int COUNTRIES = 20;
  private static final int DEVICES = 5;

  /** Label values are precomputed, as they would be in a service. */
  private static final String[] NAMES =
      IntStream.range(0, COUNTRIES).mapToObj(Integer::toString).toArray(String[]::new);

  /** A power of 2. */
  private static final int VISITORS = 1 << 14;

  /** Each simulated visitor's country and device, precomputed with a Zipf distribution. */
  private static final int[] COUNTRY_OF = choose(COUNTRIES, 1);

  private static final int[] DEVICE_OF = choose(DEVICES, 2);

  private final Destination destination;
  private final Outcomes outcomes;
  private final Supplier<ServerFigures> usage;
  private final List<TallyringClient> clients = new ArrayList<>();

  StreamProducer(Destination destination, Outcomes outcomes, Supplier<ServerFigures> usage) {
    this.destination = destination;
    this.outcomes = outcomes;
    this.usage = usage;
    for (int i = 0; i < destination.connections(); i++) {
      clients.add(destination.client().onFailure(this::failed).build());
    }
  }

  private static int[] choose(int values, long seed) {
    ZipfKeys zipf = new ZipfKeys(values, 1);
    Random random = new Random(seed);
    return IntStream.generate(() -> zipf.choose(random)).limit(VISITORS).toArray();
  }

  @Override
  public Producer producer(int sender, int senders) {
    return new ClientProducer(Shares.of(clients, sender, senders));
  }

  @Override
  public long acknowledged() {
    return clients.stream()
        .map(TallyringClient::totals)
        .mapToLong(totals -> totals.applied() + totals.duplicate())
        .sum();
  }

  @Override
  public ServerFigures figures() {
    return usage.get();
  }

  private void failed(RecordFailure failure) {
    failed(
        failure.cause(),
        destination.metrics().indexOf(failure.increment().metric()),
        ZipfKeys.rankOf(failure.increment().key()));
  }

  private void failed(TallyringException cause, int metric, int rank) {
    outcomes.failed(FailureReasons.of(cause), metric, rank, cause.isInDoubt());
  }

  @Override
  public void close() {
    clients.forEach(TallyringClient::close);
  }

  /** Uses one sender's clients round-robin. */
  private final class ClientProducer implements Producer {

    private final List<TallyringClient> assigned;
    private final boolean waits = destination.style() == CallStyle.WAITING;
    private int next;

    /** The simulated visitor whose labels were used last. */
    private int visitor;

    ClientProducer(List<TallyringClient> assigned) {
      this.assigned = assigned;
    }

    @Override
    public boolean send(int metric, int rank, long dueNanos, boolean sampled) {
      TallyringClient client = assigned.get(next);
      next = next + 1 == assigned.size() ? 0 : next + 1;
      String name = destination.metrics().get(metric);
      String key = ZipfKeys.key(rank);
      try {
        if (waits) {
          completed(metric, rank, dueNanos, await(client.recordAsync(increment(name, key))));
        } else if (sampled) {
          var _ =
              client
                  .recordAsync(increment(name, key))
                  .whenComplete((result, failure) -> completed(metric, rank, dueNanos, failure));
        } else if (destination.labelled()) {
          client.record(labelled(name, key));
        } else {
          client.record(name, key);
        }
        return true;
      } catch (TallyringException rejected) {
        outcomes.failed(FailureReasons.of(rejected));
        return false;
      }
    }

    private Increment increment(String metric, String key) {
      return destination.labelled() ? labelled(metric, key) : Increment.of(metric, key);
    }

    /** Waits for the result, and returns its failure or null. */
    private static @Nullable Throwable await(CompletableFuture<?> result) {
      try {
        result.join();
        return null;
      } catch (CompletionException failure) {
        return failure.getCause();
      }
    }

    private Increment labelled(String metric, String key) {
      visitor = (visitor + 1) & (VISITORS - 1);
      return Increment.builder(metric, key)
          .label(Destination.LABELS.get(0), NAMES[COUNTRY_OF[visitor]])
          .label(Destination.LABELS.get(1), NAMES[DEVICE_OF[visitor]])
          .build();
    }

    private void completed(int metric, int rank, long dueNanos, @Nullable Throwable failure) {
      if (failure == null) {
        outcomes.acknowledgements().record(dueNanos, System.nanoTime());
      } else if (failure instanceof TallyringException cause) {
        failed(cause, metric, rank);
      } else {
        outcomes.failed(failure.getClass().getSimpleName(), metric, rank, true);
      }
    }

    @Override
    public int burst() {
      return waits ? 1 : BURST;
    }

    @Override
    public void idle() {
      // The client sends buffered increments on its own thread.
    }

    @Override
    public void finish() {
      assigned.forEach(TallyringClient::flush);
    }
  }
}
