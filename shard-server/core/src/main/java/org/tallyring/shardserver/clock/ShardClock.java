package org.tallyring.shardserver.clock;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The time of a server process. It follows the wall clock that {@link ClockVotes} elects, and
 * compares the local one with the monotonic clock at each reading, so no step goes unnoticed.
 * Thread-safe.
 *
 * <ul>
 *   <li>A step of up to a minute is followed and confirmed.
 *   <li>A larger step forward is followed at once, but confirmed time follows only after the grace
 *       time. The downtime before a start is such a step.
 *   <li>A larger step back is followed if it undoes an unconfirmed step. Any other is ignored until
 *       an operator accepts it, because it would refill quotas.
 * </ul>
 */
public final class ShardClock implements InstantSource {

  /** For how long a step forward must last before anything expires by it. */
  private static final Duration GRACE = Duration.ofHours(1);

  /** Clocks that differ by less agree. */
  private static final long STEP_MILLIS = 2_000;

  /** More than the times of two shards can differ while both agree with the others. */
  public static final long MIN_RETURN_MILLIS = 3 * STEP_MILLIS;

  /** A step of up to this size is taken for a correction, in either direction. */
  public static final long TOLERATED_MILLIS = 60_000;

  private static final long SKEW_MILLIS = 1_000;

  /** Smaller changes of the local clock need no lock. */
  private static final long JITTER_MILLIS = 100;

  private static final long UNKNOWN = Long.MIN_VALUE;

  /** A time, and how far it is ahead of the confirmed time. */
  public record Reading(long millis, long unconfirmedMillis) {}

  /** Converts the local wall clock while it has an offset, and until a monotonic time. */
  private record Conversion(long offset, long correction, long unconfirmed, long untilMillis) {}

  private final InstantSource wall;
  private final LongSupplier monotonicMillis;
  private final long graceMillis;
  private final ClockVotes votes = new ClockVotes();
  private volatile Conversion conversion;

  // Offsets from the monotonic clock.
  private long elected;
  private long followed;
  private long confirmed = UNKNOWN;
  private long latestWitnessed = UNKNOWN;

  private long followedSinceMillis;

  /** The offsets from which this machine's clock has jumped since it was confirmed. */
  private final NavigableSet<Long> jumpedFrom = new TreeSet<>();

  /** Whether a peer has ever agreed with the followed clock, which then wins a tie. */
  private boolean seconded;

  /** Creates a clock from a wall clock, and a monotonic one in nanoseconds. */
  public ShardClock(InstantSource wall, LongSupplier nanos) {
    this(wall, elapsedMillis(nanos), GRACE);
  }

  private ShardClock(InstantSource wall, LongSupplier monotonicMillis, Duration grace) {
    this.wall = wall;
    this.monotonicMillis = monotonicMillis;
    graceMillis = grace.toMillis();
    followedSinceMillis = monotonicMillis.getAsLong();
    followed = ownOffset();
    elected = followed;
    conversion = new Conversion(followed, 0, 0, Long.MAX_VALUE);
  }

  private static LongSupplier elapsedMillis(LongSupplier nanos) {
    long origin = nanos.getAsLong();
    return () -> TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong() - origin);
  }

  public static ShardClock system() {
    return new ShardClock(InstantSource.system(), System::nanoTime);
  }

  /** A clock that takes every change of its source for the passage of time. */
  public static ShardClock trusting(InstantSource source) {
    return new ShardClock(source, source::millis, Duration.ZERO);
  }

  public Reading read() {
    while (true) {
      Conversion known = conversion;
      long wallMillis = wall.millis();
      long now = monotonicMillis.getAsLong();
      if (Math.abs(wallMillis - now - known.offset) <= JITTER_MILLIS && now < known.untilMillis) {
        return new Reading(wallMillis + known.correction, known.unconfirmed);
      }
      update();
    }
  }

  @Override
  public long millis() {
    return read().millis;
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }

  /** The time by which stored data may expire. */
  public Instant confirmed() {
    Reading reading = read();
    return Instant.ofEpochMilli(reading.millis - reading.unconfirmedMillis);
  }

  /** This machine's own clock, which is its vote. */
  public InstantSource wall() {
    return wall;
  }

  /** Sets the shards whose clocks vote. */
  public synchronized void setPeers(Set<String> ids) {
    votes.setPeers(ids);
  }

  /** Notes the time that a peer's wall clock shows now. */
  public synchronized void vote(String peer, long millis) {
    long now = monotonicMillis.getAsLong();
    votes.add(peer, millis - now, now);
    update();
    seconded |= Math.abs(millis - now - followed) < STEP_MILLIS;
  }

  /**
   * Notes a stored time that an earlier process had confirmed. Without any, the start time counts
   * as right.
   */
  public synchronized void witness(long millis) {
    update();
    long offset = millis - monotonicMillis.getAsLong();
    if (latestWitnessed == UNKNOWN) {
      // Until now it was only assumed.
      confirmed = UNKNOWN;
    }
    latestWitnessed = Math.max(latestWitnessed, offset);
    if (Math.abs(followed - offset) <= TOLERATED_MILLIS) {
      confirmed = followed;
    } else if (offset < followed) {
      confirmed = Math.max(confirmed, offset);
    }
    update();
  }

  /** Follows a step back that was ignored. It confirms no step forward. */
  public synchronized void accept() {
    update();
    if (ignoresStep()) {
      followed = elected;
      confirmed = Math.min(confirmed, followed);
    }
    update();
  }

  private synchronized void update() {
    long own = ownOffset();
    long now = monotonicMillis.getAsLong();
    if (ignoresStep()) {
      // No clock shows the followed time, so none confirms it.
      followedSinceMillis = now;
    } else if (confirmed != UNKNOWN
        && (graceMillis == 0 || now - followedSinceMillis >= graceMillis)) {
      confirmed = followed;
      jumpedFrom.clear();
    }
    elected =
        votes.median(
            own,
            followed,
            seconded || latestWitnessed == UNKNOWN ? followed : latestWitnessed,
            now);
    follow(Math.abs(elected - own) < STEP_MILLIS ? own : elected, own, now);
    long unconfirmed = confirmed == UNKNOWN ? 0 : followed - confirmed;
    jumpedFrom.removeIf(from -> unconfirmed == 0 || from > followed - TOLERATED_MILLIS);
    conversion =
        new Conversion(
            own,
            followed - own,
            unconfirmed,
            unconfirmed > 0 ? followedSinceMillis + graceMillis : Long.MAX_VALUE);
  }

  private boolean ignoresStep() {
    return followed - elected > TOLERATED_MILLIS;
  }

  private void follow(long offset, long own, long now) {
    // A step back undoes each jump of which it covers the larger part.
    while (!jumpedFrom.isEmpty() && offset - jumpedFrom.last() < followed - offset) {
      followed = jumpedFrom.last();
      jumpedFrom.remove(followed);
    }
    long step = offset - followed;
    if (step > TOLERATED_MILLIS) {
      confirmed = confirmed == UNKNOWN ? followed : confirmed;
      followedSinceMillis = now;
      if (offset == own) {
        jumpedFrom.add(followed);
      }
      followed = offset;
    } else if (step >= -TOLERATED_MILLIS || correctsStart(offset)) {
      followed = offset;
    }
    if (confirmed >= followed - TOLERATED_MILLIS) {
      confirmed = followed;
    }
  }

  /**
   * A clock that was wrong at the start can be corrected to any time since the last confirmed one.
   */
  private boolean correctsStart(long offset) {
    return jumpedFrom.isEmpty() && (confirmed == UNKNOWN || offset >= confirmed - TOLERATED_MILLIS);
  }

  /** A pause between the readings of the two clocks would look like a step. */
  private long ownOffset() {
    while (true) {
      long before = monotonicMillis.getAsLong();
      long offset = wall.millis() - before;
      if (Math.abs(monotonicMillis.getAsLong() - before) <= JITTER_MILLIS / 2) {
        return offset;
      }
    }
  }

  /** How far this machine's clock is ahead of the other shards, or of the time in use. */
  public synchronized long errorMillis() {
    update();
    return conversion.correction == 0 ? conversion.offset - elected : -conversion.correction;
  }

  public boolean isSkewed() {
    return Math.abs(errorMillis()) >= SKEW_MILLIS;
  }

  /** How far the elected clock is behind the time in use, after a step back that was ignored. */
  public synchronized long ignoredMillis() {
    update();
    return ignoresStep() ? followed - elected : 0;
  }

  /** The size of the unconfirmed steps since the start. */
  public synchronized long jumpMillis() {
    update();
    return jumpedFrom.isEmpty() ? 0 : followed - jumpedFrom.first();
  }
}
