package org.tallyring.shardserver.grpc.scan;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.query.scan.RankedView;
import org.tallyring.shardserver.engine.state.CountsVersion;
import org.tallyring.topology.window.Elapsed;

/**
 * The rankings that pages and rank queries reuse. Thread-safe.
 *
 * <p>A ranking is reused while its counts are unchanged, and for a second otherwise. A first page
 * pins the rankings that it was read from, so that all pages show one moment, even if ranges move.
 * The least recently used rankings are evicted first.
 */
final class RankedViews {

  /** The rankings of a shard take at most this fraction of the heap. */
  static final int HEAP_FRACTION = 12;

  static final long FRESH_MILLIS = 1_000;
  static final long IDLE_MILLIS = 60_000;

  /** Enough for 100 first pages per second with 64 ranges. */
  private static final int MAX_PINS = 500_000;

  /** Identifies the range and plan of a ranking. */
  record Key(long namespaceUid, int rangeId, long epoch, ByteString plan) {}

  /**
   * A ranking as of a time.
   *
   * @param range its version is the number of the ranking
   */
  record View(RangeVersion range, RankedView ranking, long asOfMillis) {}

  private record CachedView(Key key, List<CountsVersion> version, View view, long usedAtMillis) {}

  private record Reading(long namespaceUid, long id) {}

  private record Pin(long number, long asOfMillis) {}

  private record Pins(List<Pin> pins, long usedAtMillis) {}

  private final long maxBytes;

  /**
   * The ranges that were ranked since the cache was last empty. As many rankings are retained
   * regardless of size, so that any one query can be paged through.
   */
  private final BitSet ranges = new BitSet();

  /** By number, least recently used first. */
  private final Map<Long, CachedView> held = new LinkedHashMap<>();

  private final Map<Key, Long> newest = new HashMap<>();

  /** Least recently used first. */
  private final Map<Reading, Pins> readings = new LinkedHashMap<>();

  private long bytes;
  private long pins;
  private long lastNumber;

  RankedViews(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * The ranking to reuse, or null.
   *
   * @param version null if the ranking may change while its counts do not
   */
  synchronized @Nullable View fresh(
      Key key, @Nullable List<CountsVersion> version, long nowMillis) {
    Long number = newest.get(key);
    CachedView found = number == null ? null : use(number, nowMillis);
    if (found == null) {
      return null;
    }
    if (found.version().equals(version)) {
      return asOf(found, nowMillis);
    }
    return Elapsed.atLeast(FRESH_MILLIS, found.view().asOfMillis(), nowMillis)
        ? null
        : found.view();
  }

  synchronized View add(Key key, List<CountsVersion> version, RankedView ranking, long asOfMillis) {
    View view =
        new View(
            RangeVersion.newBuilder()
                .setRangeId(key.rangeId())
                .setEpoch(key.epoch())
                .setVersion(++lastNumber)
                .build(),
            ranking,
            asOfMillis);
    if (held.isEmpty()) {
      ranges.clear();
    }
    ranges.set(key.rangeId());
    held.put(lastNumber, new CachedView(key, version, view, asOfMillis));
    newest.put(key, lastNumber);
    bytes += ranking.bytes() + key.plan().size();
    expire(asOfMillis);
    return view;
  }

  synchronized void pin(long namespaceUid, long reading, View view, long nowMillis) {
    readings
        .computeIfAbsent(
            new Reading(namespaceUid, reading), added -> new Pins(new ArrayList<>(), nowMillis))
        .pins()
        .add(new Pin(view.range().getVersion(), view.asOfMillis()));
    pins++;
    expire(nowMillis);
  }

  /** The rankings of a reading that have not been evicted. */
  synchronized List<View> pinned(long namespaceUid, long reading, long nowMillis) {
    expire(nowMillis);
    Reading key = new Reading(namespaceUid, reading);
    Pins found = readings.remove(key);
    if (found == null) {
      return List.of();
    }
    readings.put(key, new Pins(found.pins(), nowMillis));
    List<View> views = new ArrayList<>();
    for (Pin pin : found.pins()) {
      CachedView view = use(pin.number(), nowMillis);
      if (view != null) {
        views.add(asOf(view, pin.asOfMillis()));
      }
    }
    return views;
  }

  private static View asOf(CachedView held, long millis) {
    return new View(held.view().range(), held.view().ranking(), millis);
  }

  private @Nullable CachedView use(long number, long nowMillis) {
    CachedView found = held.remove(number);
    if (found != null) {
      held.put(number, new CachedView(found.key(), found.version(), found.view(), nowMillis));
    }
    return found;
  }

  /** Evicts idle entries and entries over the limits. */
  synchronized void expire(long nowMillis) {
    for (Iterator<CachedView> oldest = held.values().iterator(); oldest.hasNext(); ) {
      CachedView each = oldest.next();
      if ((bytes <= maxBytes || held.size() <= ranges.cardinality())
          && nowMillis - each.usedAtMillis() < IDLE_MILLIS) {
        break;
      }
      oldest.remove();
      newest.remove(each.key(), each.view().range().getVersion());
      bytes -= each.view().ranking().bytes() + each.key().plan().size();
    }
    for (Iterator<Pins> oldest = readings.values().iterator(); oldest.hasNext(); ) {
      Pins each = oldest.next();
      if (pins <= MAX_PINS && nowMillis - each.usedAtMillis() < IDLE_MILLIS) {
        break;
      }
      oldest.remove();
      pins -= each.pins().size();
    }
  }
}
