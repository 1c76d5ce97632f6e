package org.tallyring.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.topology.window.WindowLevel;

/**
 * Non-blocking variants of the client's reads. A failed future completes with a {@link
 * TallyringException}. Callbacks run on a client thread. An invalid argument throws immediately.
 * Thread-safe.
 */
public final class AsyncReads {

  private final Reader reader;
  private final Duration timeout;
  private final CountRequests counts;

  AsyncReads(Reader reader, Duration timeout) {
    this.timeout = timeout;
    this.reader = reader;
    counts = new CountRequests(reader.namespace());
  }

  /** As {@link TallyringClient#count(String, List, WindowSelection)}. */
  public CompletableFuture<Counts> count(String metric, List<String> keys, WindowSelection window) {
    return reader.sendAsync(counts.counts(metric, keys, window), timeout);
  }

  /** As {@link TallyringClient#series(String, String, WindowLevel, Instant, Instant)}. */
  public CompletableFuture<Series> series(
      String metric, String key, WindowLevel step, Instant start, Instant end) {
    return reader.sendAsync(counts.series(metric, key, step, start, end), timeout);
  }

  /** As {@link TallyringClient#query}. */
  public CompletableFuture<QueryResult> query(Query query) {
    return reader.sendAsync(new QueryCalls(reader.namespace(), query).once(), timeout);
  }
}
