package org.tallyring.shardserver.grpc;

import com.google.common.base.Ticker;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Which views of this shard the pages of each ranking are read from, for a minute after the last
 * page. So a token need not name them, and a range that has gone to another shard leaves its views
 * here until nobody reads from them any more. Thread-safe.
 */
final class PagingSessions {

  /** How long a reading is remembered after its last page. */
  static final Duration IDLE = Duration.ofMinutes(1);

  /**
   * How many places are remembered at most, of about 40 bytes each; beyond, the readings whose last
   * page is longest ago are forgotten. It is enough for 100 first pages a second of 64 ranges.
   */
  static final long MAX_PLACES = 1 << 19;

  /** What a reading takes beside its places, in places. */
  private static final int PLACES_OF_AN_ENTRY = 4;

  private final Cache<Long, List<PageView>> readings;

  PagingSessions(Ticker ticker) {
    readings =
        CacheBuilder.newBuilder()
            .ticker(ticker)
            // Each part of the cache has its share of the weight.
            .concurrencyLevel(1)
            .expireAfterAccess(IDLE)
            .maximumWeight(MAX_PLACES)
            .weigher((Long reading, List<PageView> views) -> PLACES_OF_AN_ENTRY + views.size())
            .build();
  }

  /** Remembers what the first page was read from. */
  void remember(long reading, List<PageView> views) {
    readings.put(reading, List.copyOf(views));
  }

  /** What the first page was read from; nothing if that is forgotten. */
  List<PageView> views(long reading) {
    @Nullable List<PageView> views = readings.getIfPresent(reading);
    return views == null ? List.of() : views;
  }

  /** Lets go of what nobody read from for a minute; otherwise only the next reading would. */
  void forgetIdle() {
    readings.cleanUp();
  }
}
