package org.tallyring.shardserver.ownership.view;

import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.query.RankedView;
import org.tallyring.shardserver.engine.query.RankedViewBuilder;
import org.tallyring.topology.window.Elapsed;

/**
 * The sorted views of one range: made when somebody asks, used again while the counts are the same,
 * and for a second while they change, so that a rank costs a binary search and not a sort.
 *
 * <p>A view is sorted on the range's loop in slices of {@value #SLICE_ROWS} rows, between which
 * batches and other reads have their turn. A slice took 0.06-0.3 ms, and copying, which comes first
 * and at once, 0.2-0.5 ms for 16 thousand keys and 2 ms for 156 thousand, on a machine that was
 * busy with other things. What must be worked out is copied in slices as well. One view is made at
 * a time; the others wait.
 *
 * <p>At most {@value #MAX_VIEWS} are held, those used last, and none longer than a minute after its
 * last use, which is looked at whenever rankings are collected. At 12 bytes a key this bounds them
 * to 96 bytes a key, as long as so many different rankings are asked for. Each can be read from
 * again, newer ones or not, by its number, which is never used again in a tenure, or by its {@link
 * HeldView}, which works beyond the tenure too.
 *
 * <p>Belongs to the range's loop.
 */
public final class RankedViews {

  /** How many are held. */
  static final int MAX_VIEWS = 8;

  /** How many rows are sorted before others have their turn. */
  static final int SLICE_ROWS = 8_192;

  /** How long a view is used though the counts have changed. */
  static final long FRESH_MILLIS = 1_000;

  /** How long a view is held after its last use. */
  static final long IDLE_MILLIS = 60_000;

  private final RangeEngine engine;
  private final InstantSource clock;
  private final Executor loop;
  private final BooleanSupplier serving;
  private final Starter starter;

  /** By number, in the order of their last uses. */
  private final Map<Long, HeldView> held = new LinkedHashMap<>(16, 0.75f, true);

  private final Map<RankedInterval, NumberedView> newest = new LinkedHashMap<>();
  private final ArrayDeque<Making> waiting = new ArrayDeque<>();
  private long lastNumber;

  /**
   * No views.
   *
   * @param loop runs slices; the thread that calls everything here
   * @param serving whether the range still answers
   */
  public RankedViews(
      RangeEngine engine,
      InstantSource clock,
      Executor loop,
      BooleanSupplier serving,
      Starter starter) {
    this.starter = starter;
    this.engine = engine;
    this.clock = clock;
    this.loop = loop;
    this.serving = serving;
  }

  /** Starts a view, which may have to wait for history files. */
  public interface Starter {

    /** Completes on the loop; with null if the range stops serving first. */
    CompletableFuture<@Nullable RankedViewBuilder> start(Supplier<RankedViewBuilder> copy);
  }

  /** A view that is wanted. */
  private static final class Making {
    final RankedInterval interval;
    final CompletableFuture<@Nullable NumberedView> result = new CompletableFuture<>();
    @Nullable RankedViewBuilder build;
    long copiedAtMillis;

    Making(RankedInterval interval) {
      this.interval = interval;
    }
  }

  /**
   * A view that is fresh enough; null if the range ends before it is made. Completes on the loop.
   */
  public CompletableFuture<@Nullable NumberedView> read(RankedInterval interval) {
    long now = clock.millis();
    NumberedView known = newest.get(interval);
    if (known != null) {
      boolean unchanged =
          known
              .view()
              .state()
              .equals(
                  engine
                      .rankings()
                      .state(interval.namespaceUid(), interval.metric(), interval.interval()));
      if (unchanged || !Elapsed.atLeast(FRESH_MILLIS, known.asOfMillis(), now)) {
        known.held().use();
        return CompletableFuture.completedFuture(unchanged ? known.asOf(now) : known);
      }
    }
    for (Making making : waiting) {
      if (making.interval.equals(interval)) {
        return making.result;
      }
    }
    Making making = new Making(interval);
    waiting.add(making);
    if (waiting.size() == 1) {
      loop.execute(this::goOn);
    }
    return making.result;
  }

  /** The view of a number, if it is still held. */
  public @Nullable NumberedView pinned(long number) {
    drop(clock.millis());
    HeldView found = held.get(number);
    return found == null ? null : found.use();
  }

  /** Lets go of views that nobody used for a minute. */
  public void drop(long nowMillis) {
    Iterator<HeldView> oldestFirst = held.values().iterator();
    while (oldestFirst.hasNext()) {
      HeldView each = oldestFirst.next();
      if (held.size() <= MAX_VIEWS && nowMillis - each.usedAtMillis() < IDLE_MILLIS) {
        return;
      }
      oldestFirst.remove();
      newest.values().removeIf(view -> view.held() == each);
      each.letGo();
    }
  }

  private void goOn() {
    if (!serving.getAsBoolean()) {
      List<Making> abandoned = List.copyOf(waiting);
      waiting.clear();
      abandoned.forEach(making -> making.result.complete(null));
      return;
    }
    Making making = Objects.requireNonNull(waiting.peek());
    try {
      RankedViewBuilder build = making.build;
      if (build == null) {
        start(making);
        return;
      }
      if (build.advance(SLICE_ROWS)) {
        finish(making, build.view());
        waiting.remove();
      }
    } catch (RuntimeException e) {
      waiting.remove();
      making.result.completeExceptionally(e);
    }
    if (!waiting.isEmpty()) {
      loop.execute(this::goOn);
    }
  }

  private void start(Making making) {
    RankedInterval wanted = making.interval;
    var unused =
        starter
            .start(
                () -> {
                  making.copiedAtMillis = clock.millis();
                  return engine
                      .rankings()
                      .view(wanted.namespaceUid(), wanted.metric(), wanted.interval());
                })
            .whenComplete(
                (build, failure) -> {
                  making.build = build;
                  if (failure != null) {
                    waiting.remove();
                    making.result.completeExceptionally(failure);
                  }
                  if (!waiting.isEmpty()) {
                    goOn();
                  }
                });
  }

  private void finish(Making making, RankedView view) {
    lastNumber++;
    HeldView place = new HeldView(held, making.interval, clock, loop);
    NumberedView numbered = new NumberedView(lastNumber, view, making.copiedAtMillis, place);
    place.hold(numbered);
    newest.put(making.interval, numbered);
    drop(clock.millis());
    making.result.complete(numbered);
  }
}
