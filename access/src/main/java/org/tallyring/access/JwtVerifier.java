package org.tallyring.access;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import java.io.IOException;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Date;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.topology.window.Elapsed;

/**
 * Callers by signed tokens (JWT). The issuer's keys are fetched in the background, so that no call
 * waits for another server. Thread-safe.
 */
final class JwtVerifier {

  private static final Logger log = LoggerFactory.getLogger(JwtVerifier.class);

  private static final int FETCH_MILLIS = 5_000;
  private static final int KEYS_AT_MOST_BYTES = 1 << 20;

  /** An issuer adds a key some time before he uses it. */
  private static final Duration FETCH_EVERY = Duration.ofMinutes(5);

  /** A check takes longer than all the rest of a small call. */
  private static final int REMEMBERED = 10_000;

  /** Only public keys: whoever can check a token must not be able to make one. */
  private static final Set<JWSAlgorithm> ALGORITHMS = new HashSet<>();

  static {
    ALGORITHMS.addAll(JWSAlgorithm.Family.RSA);
    ALGORITHMS.addAll(JWSAlgorithm.Family.EC);
  }

  private final JwtSettings settings;
  private final InstantSource clock;
  private final Map<String, Caller> known = new ConcurrentHashMap<>();
  private volatile DefaultJWTProcessor<SecurityContext> processor;
  private volatile Instant fetched;
  private volatile boolean fetching;

  /**
   * Fetches the keys.
   *
   * @throws IllegalArgumentException if there are none at the address
   */
  JwtVerifier(JwtSettings settings, InstantSource clock) {
    this.settings = settings;
    this.clock = clock;
    processor = processor(fetch());
    fetched = clock.instant();
  }

  private JWKSet fetch() {
    try {
      String scheme = settings.keys().getScheme();
      JWKSet keys =
          scheme == null || scheme.equals("file")
              ? JWKSet.load(Path.of(settings.keys().getPath()).toFile())
              : JWKSet.load(
                  settings.keys().toURL(), FETCH_MILLIS, FETCH_MILLIS, KEYS_AT_MOST_BYTES);
      if (keys.isEmpty()) {
        throw new IllegalArgumentException(
            "keys: " + settings.keys() + " (expected: one at least)");
      }
      return keys;
    } catch (IOException | ParseException e) {
      throw new IllegalArgumentException(
          "keys: " + settings.keys() + " (expected: an issuer's public keys, a JWKS; " + e + ")",
          e);
    }
  }

  private DefaultJWTProcessor<SecurityContext> processor(JWKSet keys) {
    DefaultJWTProcessor<SecurityContext> made = new DefaultJWTProcessor<>();
    made.setJWSKeySelector(
        new JWSVerificationKeySelector<>(ALGORITHMS, new ImmutableJWKSet<>(keys)));
    JWTClaimsSet.Builder exact = new JWTClaimsSet.Builder();
    if (!settings.issuer().isEmpty()) {
      exact.issuer(settings.issuer());
    }
    made.setJWTClaimsSetVerifier(
        new DefaultJWTClaimsVerifier<>(
            settings.audience().isEmpty() ? null : settings.audience(),
            exact.build(),
            Set.of("exp")) {
          @Override
          protected Date currentTime() {
            return Date.from(clock.instant());
          }
        });
    return made;
  }

  /** Fetches the keys again when it is time. Does not wait for them. */
  void readAgain() {
    if (!fetching
        && Elapsed.atLeast(FETCH_EVERY.toMillis(), fetched.toEpochMilli(), clock.millis())) {
      fetching = true;
      CompletableFuture.runAsync(this::renew);
    }
  }

  private void renew() {
    try {
      processor = processor(fetch());
      known.clear();
    } catch (IllegalArgumentException e) {
      log.warn("{}; the keys fetched before stay in use", e.getMessage());
    } finally {
      fetched = clock.instant();
      fetching = false;
    }
  }

  /** Who shows a token; empty if it is not a valid one. */
  Optional<Caller> find(String token) {
    Caller caller = known.get(token);
    if (caller == null) {
      try {
        caller = read(processor.process(token, null));
      } catch (ParseException | BadJOSEException | JOSEException invalid) {
        log.debug("A token was not taken", invalid);
        return Optional.empty();
      }
      if (known.size() >= REMEMBERED) {
        known.clear();
      }
      known.put(token, caller);
    }
    return Optional.of(caller);
  }

  private Caller read(JWTClaimsSet claims) {
    Object name = claim(claims.getClaims(), settings.subject());
    List<Grant> grants = new ArrayList<>();
    for (String role : words(claim(claims.getClaims(), settings.roles()))) {
      if (role.startsWith(settings.prefix())) {
        grantOf(role.substring(settings.prefix().length())).ifPresent(grants::add);
      }
    }
    return new Caller(
        name == null ? "unnamed" : name.toString(), grants, claims.getExpirationTime().toInstant());
  }

  /** Tokens name roles of other systems too. Nobody becomes a server of the cluster by one. */
  private static Optional<Grant> grantOf(String role) {
    try {
      return Grant.parse("role", role).stream()
          .filter(each -> each.role() != Role.PEER)
          .findFirst();
    } catch (IllegalArgumentException another) {
      return Optional.empty();
    }
  }

  private static @Nullable Object claim(Map<String, Object> claims, String path) {
    if (claims.containsKey(path)) {
      return claims.get(path);
    }
    int dot = path.indexOf('.');
    if (dot > 0 && claims.get(path.substring(0, dot)) instanceof Map<?, ?> inner) {
      @SuppressWarnings("unchecked") // JSON objects have texts as names.
      Map<String, Object> fields = (Map<String, Object>) inner;
      return claim(fields, path.substring(dot + 1));
    }
    return null;
  }

  private static List<String> words(@Nullable Object claim) {
    if (claim instanceof Collection<?> list) {
      return list.stream().map(String::valueOf).toList();
    }
    return claim == null ? List.of() : Arrays.asList(claim.toString().strip().split("\\s+", -1));
  }
}
