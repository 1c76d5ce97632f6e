package org.tallyring.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads for how long the response to one query cannot change. Thread-safe. */
final class MaxAgeHeader implements ClientInterceptor {

  private static final Metadata.Key<String> KEY =
      Metadata.Key.of("cache-control", Metadata.ASCII_STRING_MARSHALLER);

  private static final Pattern MILLIS = Pattern.compile("\\bmax-age-ms=(\\d{1,3})\\b");

  private static final long UNKNOWN = Long.MAX_VALUE;

  /** The lowest of all attempts, because several may respond. Negative if one had none. */
  private final AtomicLong millis = new AtomicLong(UNKNOWN);

  /** Returns null if the server has named no time. */
  @Nullable Duration value() {
    long lowest = millis.get();
    return lowest < 0 || lowest == UNKNOWN ? null : Duration.ofMillis(lowest);
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<R> listener, Metadata sent) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onHeaders(Metadata headers) {
                Matcher found = MILLIS.matcher(String.valueOf(headers.get(KEY)));
                millis.accumulateAndGet(
                    found.find() ? Long.parseLong(found.group(1)) : -1, Math::min);
                super.onHeaders(headers);
              }
            },
            sent);
      }
    };
  }
}
