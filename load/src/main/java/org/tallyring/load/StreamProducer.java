package org.tallyring.load;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.client.RecordFailure;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.load.keys.ZipfKeys;

/**
 * Through the client library, as a service does it: with the key of each increment made just then.
 * Made beforehand, a million keys would be read from memory that no cache holds, and how long the
 * driver waits for that would be taken for the library's time. Unless callers wait, only increments
 * whose latency is sampled have a future.
 */
final class StreamProducer implements TallyringTarget.Way {

  /** At some millions a second, less than 0.1 ms. */
  private static final int BURST = 256;

  private static final int COUNTRIES = 20;
  private static final int DEVICES = 5;

  /** Values of labels, made beforehand as a service has them. */
  private static final String[] NAMES =
      IntStream.range(0, COUNTRIES).mapToObj(Integer::toString).toArray(String[]::new);

  /** A power of 2. */
  private static final int VISITORS = 1 << 14;

  /** Where visitors come from and with what, chosen beforehand: most from few countries. */
  private static final int[] COUNTRY_OF = choose(COUNTRIES, 1);

  private static final int[] DEVICE_OF = choose(DEVICES, 2);

  private final Destination destination;
  private final Outcomes outcomes;
  private final List<TallyringClient> clients = new ArrayList<>();

  StreamProducer(Destination destination, Outcomes outcomes) {
    this.destination = destination;
    this.outcomes = outcomes;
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

  /** One sender's clients, which take turns. */
  private final class ClientProducer implements Producer {

    private final List<TallyringClient> mine;
    private final boolean waits = destination.style() == CallStyle.WAITING;
    private int next;

    /** Whose labels are next. */
    private int visitor;

    ClientProducer(List<TallyringClient> mine) {
      this.mine = mine;
    }

    @Override
    public boolean send(int metric, int rank, long dueNanos, boolean sampled) {
      TallyringClient client = mine.get(next);
      next = next + 1 == mine.size() ? 0 : next + 1;
      String name = destination.metrics().get(metric);
      String key = ZipfKeys.key(rank);
      try {
        if (waits) {
          ended(metric, rank, dueNanos, await(client.recordAsync(increment(name, key))));
        } else if (sampled) {
          var unused =
              client
                  .recordAsync(increment(name, key))
                  .whenComplete((result, failure) -> ended(metric, rank, dueNanos, failure));
        } else if (destination.labelled()) {
          client.record(labelled(name, key));
        } else {
          client.record(name, key);
        }
        return true;
      } catch (TallyringException refused) {
        outcomes.failed(FailureReasons.of(refused));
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

    private void ended(int metric, int rank, long dueNanos, @Nullable Throwable failure) {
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
      // The library has its own thread to send what waits.
    }

    @Override
    public void finish() {
      mine.forEach(TallyringClient::flush);
    }
  }
}
