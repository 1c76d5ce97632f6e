package org.tallyring.aggregator.grpc;

import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.tallyring.rpc.call.Call;

/**
 * Tells a client for how long a response cannot change. HTTP's own {@code max-age} counts seconds,
 * so this is an extension of {@code Cache-Control}, which other caches ignore.
 */
public final class MaxAge {

  private MaxAge() {}

  /** Returns what sets the header of a call, given nanoseconds. */
  public static LongConsumer of(Call call) {
    return nanos ->
        call.transport()
            .setHeader(
                "cache-control", "no-cache, max-age-ms=" + TimeUnit.NANOSECONDS.toMillis(nanos));
  }
}
