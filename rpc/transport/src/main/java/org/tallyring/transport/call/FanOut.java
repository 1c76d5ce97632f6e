package org.tallyring.transport.call;

import com.google.common.collect.Lists;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * One read of several ranges at their shards, in which no range counts twice. Non-blocking; its
 * rounds run sequentially.
 *
 * <p>A moving range is unavailable for about 100 ms, which callers should not notice, so missing
 * ranges are read again. The rounds accumulate: while ranges move one after another, no single
 * round may cover them all.
 */
public abstract class FanOut<R> {
  /** 775 ms in total. A range that is missing for longer has no owner to wait for. */
  private static final int[] RETRY_MILLIS = {25, 50, 100, 100, 100, 100, 100, 100, 100};

  private static final int MAX_RESTARTS = 2;

  /** A response, and the ranges that it covers. */
  public record Part<R>(R response, List<Integer> ranges) {}

  /** Responses that have no range in common. Immutable. */
  public static final class Result<R> {
    private final List<Part<R>> parts = new ArrayList<>();
    private final BitSet ranges = new BitSet();

    /**
     * Drops each part that overlaps an earlier one. Both owners of a moving range may respond for
     * it, and a response cannot be split by range.
     */
    public Result(List<Part<R>> candidates) {
      for (Part<R> part : candidates) {
        BitSet own = new BitSet();
        part.ranges().forEach(own::set);
        if (!own.intersects(ranges)) {
          parts.add(part);
          ranges.or(own);
        }
      }
    }

    public List<R> responses() {
      return Lists.transform(parts, Part::response);
    }

    public List<Integer> ranges() {
      return ranges.stream().boxed().toList();
    }
  }

  protected final List<Integer> wanted;
  private final BiConsumer<Runnable, Duration> schedule;
  private Result<R> result = new Result<>(List.of());
  private List<Integer> missing;

  protected FanOut(List<Integer> wanted, BiConsumer<Runnable, Duration> schedule) {
    this.wanted = wanted;
    this.schedule = schedule;
    missing = wanted;
  }

  /** Calls the shards that may serve these ranges. A failure of the future fails the read. */
  protected abstract CompletableFuture<List<Part<R>>> call(List<Integer> ranges);

  /** Whether a later round may add to an incomplete result. */
  protected abstract boolean mayRetry(Result<R> incomplete);

  /** Whether a round's responses invalidate all so far. The read then starts again at once. */
  protected boolean mustRestart(List<Part<R>> newest, boolean overlapping) {
    return false;
  }

  /** Starts the read. The result omits the ranges for which no shard responded. */
  public final CompletableFuture<Result<R>> run() {
    return round(0, 0);
  }

  private CompletableFuture<Result<R>> round(int retries, int restarts) {
    return call(missing)
        .thenCompose(newest -> {
          if (!add(newest) && restarts < MAX_RESTARTS) {
            return round(retries, restarts + 1);
          }
          if (missing.isEmpty() || retries == RETRY_MILLIS.length || !mayRetry(result)) {
            return CompletableFuture.completedFuture(result);
          }
          return after(Duration.ofMillis(RETRY_MILLIS[retries]))
              .thenCompose(due -> round(retries + 1, 0));
        });
  }

  private boolean add(List<Part<R>> newest) {
    List<Part<R>> candidates = concat(newest, result.parts);
    Result<R> combined = new Result<>(candidates);
    boolean valid = !mustRestart(newest, combined.parts.size() < candidates.size());
    result = valid ? combined : new Result<>(List.of());
    missing = new ArrayList<>(wanted);
    missing.removeIf(result.ranges::get);
    return valid;
  }

  protected final CompletableFuture<Void> after(Duration delay) {
    CompletableFuture<Void> later = new CompletableFuture<>();
    schedule.accept(() -> later.complete(null), delay);
    return later;
  }

  protected final List<Part<R>> concat(List<Part<R>> first, List<Part<R>> second) {
    List<Part<R>> both = new ArrayList<>(first);
    both.addAll(second);
    return both;
  }
}
