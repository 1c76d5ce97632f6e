package org.tallyring.aggregator.grpc;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/**
 * Tells a client for how long a response cannot change. HTTP's own {@code max-age} counts seconds,
 * so this is an extension of {@code Cache-Control}, which other caches ignore.
 */
public final class MaxAge {

  private MaxAge() {}

  /** Returns what sets the header of the current request, given nanoseconds. */
  public static LongConsumer header() {
    ServiceRequestContext context = ServiceRequestContext.currentOrNull();
    return nanos -> {
      if (context != null) {
        context.setAdditionalResponseHeader(
            HttpHeaderNames.CACHE_CONTROL,
            "no-cache, max-age-ms=" + TimeUnit.NANOSECONDS.toMillis(nanos));
      }
    };
  }
}
