package org.tallyring.benchmarks.rankings;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.load.keys.ZipfKeys;

/** Five events per key over 30 days: one for each key, and the rest by Zipf. Not thread-safe. */
final class Events {

  static final String CLICKS = "clicks";
  static final String COUNTRY = "country";
  static final List<String> COUNTRIES = IntStream.range(0, 20).mapToObj(i -> "c" + i).toList();
  static final int HOURS = 30 * 24;

  private static final int PER_KEY = 5;

  /** A prime, so that its multiples visit every key once, in a scattered order. */
  private static final long STRIDE = 1_000_000_007;

  private final int keys;
  private final int[] keyOfEvent;
  private final SplittableRandom random = new SplittableRandom(1);
  private int position;

  Events(int keys) {
    this.keys = keys;
    ZipfKeys zipf = new ZipfKeys(keys, 1);
    Random draws = new Random(1);
    keyOfEvent = new int[keys * PER_KEY];
    Arrays.setAll(
        keyOfEvent,
        i -> i % PER_KEY == 0 ? (int) (i / PER_KEY * STRIDE % keys) : zipf.choose(draws));
  }

  /** Sends the history in time order. */
  void load(TallyringClient client) {
    long span = Duration.ofHours(HOURS).toMillis();
    long start = System.currentTimeMillis() - span;
    for (int i = 0; i < keyOfEvent.length; i++) {
      client.record(
          event(ZipfKeys.key(keyOfEvent[i]))
              .eventTimeMillis(start + span * i / keyOfEvent.length)
              .build());
    }
    client.flush();
  }

  /** The key numbers of the history's events in the hours {@code [from, to)}. */
  int[] keysOfHours(long from, long to) {
    return Arrays.copyOfRange(
        keyOfEvent,
        (int) (keyOfEvent.length * from / HOURS),
        (int) (keyOfEvent.length * to / HOURS));
  }

  /** The key of the next live event, distributed like those of the history. */
  String nextKey() {
    position = (position + 1) % keyOfEvent.length;
    return ZipfKeys.key(keyOfEvent[position]);
  }

  /** Sends live events, without waiting for their acknowledgement. */
  void send(TallyringClient client, int count) {
    for (int i = 0; i < count; i++) {
      client.record(event(nextKey()).build());
    }
  }

  /** A uniformly random key. Any thread may call this. */
  String anyKey() {
    return ZipfKeys.key(ThreadLocalRandom.current().nextInt(keys));
  }

  private Increment.Builder event(String key) {
    return Increment.builder(CLICKS, key)
        .label(COUNTRY, COUNTRIES.get(random.nextInt(COUNTRIES.size())));
  }
}
