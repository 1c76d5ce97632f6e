package org.tallyring.rpc.authentication;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.JWKSetCacheRefreshEvaluator;
import com.nimbusds.jose.jwk.source.JWKSetSource;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.jwk.source.RateLimitReachedException;
import com.nimbusds.jose.proc.SecurityContext;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.topology.window.Elapsed;

/**
 * Fetches the public keys (JWKS) of a JWT issuer, periodically and on demand. Nimbus rate-limits
 * the fetches. It also blocks its caller, so it runs on a background thread, for which event loops
 * wait only briefly. Thread-safe.
 */
final class IssuerKeys {

  private static final Logger log = LoggerFactory.getLogger(IssuerKeys.class);

  private static final int FETCH_TIMEOUT_MILLIS = 5_000;
  private static final int MAX_JWKS_BYTES = 1 << 20;

  /** Bounds how long a key that the issuer has withdrawn is still accepted. */
  private static final Duration REFRESH_INTERVAL = Duration.ofMinutes(5);

  /** Nimbus allows two fetches per interval, however many tokens have unknown keys. */
  private static final Duration RATE_LIMIT_INTERVAL = Duration.ofSeconds(10);

  /** Measured from the start of a fetch, so that the waits of many calls do not add up. */
  private static final Duration MAX_WAIT = Duration.ofMillis(200);

  private static final JWKSelector ALL = new JWKSelector(new JWKMatcher.Builder().build());

  /** Matches no key, which makes Nimbus refresh its cache. */
  private static final JWKSelector NONE =
      new JWKSelector(new JWKMatcher.Builder().keyID(UUID.randomUUID().toString()).build());

  /** Idle threads end automatically, so there is nothing to close. */
  private static final Executor FETCHERS =
      Executors.newCachedThreadPool(
          new ThreadFactoryBuilder().setNameFormat("jwks-fetch").setDaemon(true).build());

  private final URI address;
  private final InstantSource clock;
  private final Consumer<JWKSet> listener;
  private final JWKSource<SecurityContext> source;

  private volatile boolean loaded;
  private volatile long fetchedMillis;
  private volatile @Nullable String failure;

  /** Guarded by this. */
  private @Nullable Fetch latest;

  /** A background fetch. {@code waited} completes with it, or with false after the maximum wait. */
  private record Fetch(CompletableFuture<Boolean> done, CompletableFuture<Boolean> waited) {}

  /**
   * Fetches the keys for the first time. An unreachable issuer is logged and retried later.
   *
   * @param listener receives every key set that is fetched
   * @throws IllegalArgumentException if the address is invalid, or is a file without keys
   */
  IssuerKeys(URI address, InstantSource clock, Consumer<JWKSet> listener) {
    this.address = address;
    this.clock = clock;
    this.listener = listener;
    source =
        JWKSourceBuilder.create(new Loader())
            .cacheForever()
            .refreshAheadCache(false)
            .rateLimited(RATE_LIMIT_INTERVAL.toMillis())
            .build();
    try {
      source.get(ALL, null);
    } catch (KeySourceException e) {
      String scheme = address.getScheme();
      if (!"https".equalsIgnoreCase(scheme) && !"http".equalsIgnoreCase(scheme)) {
        throw new IllegalArgumentException(e.getMessage(), e);
      }
      report(e);
    }
  }

  /** Starts a fetch if the keys are missing or old. Does not wait. */
  void refreshIfDue() {
    if (!loaded || Elapsed.atLeast(REFRESH_INTERVAL.toMillis(), fetchedMillis, clock.millis())) {
      start();
    }
  }

  /**
   * Fetches the keys if the rate limit allows it, and waits briefly.
   *
   * @return false if the keys may be outdated: the fetch is still in progress, or the last one
   *     failed
   */
  boolean refresh() {
    return start().waited().join() && loaded && failure == null;
  }

  private synchronized Fetch start() {
    if (latest == null || latest.done().isDone()) {
      CompletableFuture<Boolean> done = CompletableFuture.supplyAsync(this::fetch, FETCHERS);
      latest =
          new Fetch(
              done,
              done.copy().completeOnTimeout(false, MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS));
    }
    return latest;
  }

  private boolean fetch() {
    try {
      source.get(loaded ? NONE : ALL, null);
    } catch (RateLimitReachedException limited) {
      log.debug("The JWKS fetch was rate-limited", limited);
    } catch (KeySourceException e) {
      report(e);
    }
    return true;
  }

  private void report(KeySourceException e) {
    String problem = String.valueOf(e.getMessage());
    if (!problem.equals(failure)) {
      log.warn(
          "{}; {}",
          problem,
          loaded ? "the previous keys stay in use" : "JWTs are rejected until a retry succeeds");
    }
    failure = problem;
  }

  private JWKSet load() throws IOException, ParseException {
    String scheme = address.getScheme();
    return scheme == null || scheme.equals("file")
        ? JWKSet.load(Path.of(address.getPath()).toFile())
        : JWKSet.load(address.toURL(), FETCH_TIMEOUT_MILLIS, FETCH_TIMEOUT_MILLIS, MAX_JWKS_BYTES);
  }

  private final class Loader implements JWKSetSource<SecurityContext> {

    @Override
    public JWKSet getJWKSet(
        JWKSetCacheRefreshEvaluator evaluator, long time, @Nullable SecurityContext context)
        throws KeySourceException {
      JWKSet keys;
      try {
        keys = load();
      } catch (IOException | ParseException | RuntimeException e) {
        throw new KeySourceException(
            "keys: " + address + " (expected: an issuer's public keys, a JWKS; " + e + ")", e);
      }
      if (keys.isEmpty()) {
        throw new KeySourceException(
            "keys: " + address + " (expected: a JWKS with at least one key)");
      }
      listener.accept(keys);
      if (failure != null) {
        log.info("Fetched the JWKS from {} again", address);
      }
      fetchedMillis = clock.millis();
      failure = null;
      loaded = true;
      return keys;
    }

    @Override
    public void close() {
      // Each fetch closes its own connection.
    }
  }
}
