package org.tallyring.shardserver.ownership.view;

import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A sorted view for as long as its range holds it, or, when the range has gone to another shard, as
 * long as somebody has this: a view does not change, so what is read from it stays right whoever
 * owns the range. It refers to the keys of its namespace and to the other views of the range, not
 * to the counts.
 *
 * <p>Belongs to the range's loop, but for {@link #read}.
 */
public final class HeldView {

  /** The views of the range by number, in the order of their last uses. */
  private final Map<Long, HeldView> held;

  private final RankedInterval interval;
  private final InstantSource clock;
  private final Executor loop;
  private @Nullable NumberedView view;
  private long usedAtMillis;

  HeldView(Map<Long, HeldView> held, RankedInterval interval, InstantSource clock, Executor loop) {
    this.held = held;
    this.interval = interval;
    this.clock = clock;
    this.loop = loop;
  }

  /** Begins to hold a view. */
  void hold(NumberedView made) {
    view = made;
    held.put(made.number(), this);
    usedAtMillis = clock.millis();
  }

  /** What the view is of. */
  public RankedInterval interval() {
    return interval;
  }

  /** When the view was used last. */
  long usedAtMillis() {
    return usedAtMillis;
  }

  /** The view, which counts as a use of it; null if it is held no more. */
  @Nullable NumberedView use() {
    NumberedView used = view;
    if (used != null) {
      usedAtMillis = clock.millis();
      // Makes it the one used last.
      held.get(used.number());
    }
    return used;
  }

  /** Lets go of the view, whoever has this. The caller takes it out of those held. */
  void letGo() {
    view = null;
  }

  /**
   * Reads from the view, whether its range is still served here or not; from any thread.
   *
   * @return null if the view is held no more
   */
  public <T> CompletableFuture<@Nullable T> read(Function<NumberedView, T> question) {
    return CompletableFuture.supplyAsync(
        () -> {
          NumberedView used = use();
          return used == null ? null : question.apply(used);
        },
        loop);
  }
}
