package org.tallyring.rpc.authentication;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.BadJWTException;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.text.ParseException;
import java.time.Duration;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.rpc.authorization.Caller;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.rpc.authorization.Role;

/**
 * Authenticates callers by JWT. A token that the known keys verify never waits for the issuer.
 * Thread-safe.
 */
final class JwtVerifier {

  private static final Logger log = LoggerFactory.getLogger(JwtVerifier.class);

  /** Verifying a signature takes longer than the rest of a small call. */
  private static final int CACHED_TOKENS = 10_000;

  private static final Duration CACHE_IDLE_TIME = Duration.ofMinutes(10);
  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  /** Asymmetric algorithms only, so that a verifier cannot forge tokens. */
  private static final Set<JWSAlgorithm> ALGORITHMS = new HashSet<>();

  static {
    ALGORITHMS.addAll(JWSAlgorithm.Family.RSA);
    ALGORITHMS.addAll(JWSAlgorithm.Family.EC);
  }

  private final JwtSettings settings;
  private final InstantSource clock;
  private final IssuerKeys issuer;
  private volatile Generation current;

  /** A key set with the tokens that it verified, so that no cached token outlives its key. */
  private record Generation(
      JWKSet keys, DefaultJWTProcessor<SecurityContext> processor, Cache<String, Caller> callers) {}

  /**
   * Fetches the keys.
   *
   * @throws IllegalArgumentException if their address is invalid, or is a file without keys
   */
  JwtVerifier(JwtSettings settings, InstantSource clock) {
    this.settings = settings;
    this.clock = clock;
    current = generation(new JWKSet());
    issuer = new IssuerKeys(settings.keys(), clock, this::use);
  }

  private void use(JWKSet keys) {
    if (!keys.equals(current.keys())) {
      current = generation(keys);
    }
  }

  private Generation generation(JWKSet keys) {
    return new Generation(
        keys,
        processor(keys),
        Caffeine.newBuilder()
            .maximumSize(CACHED_TOKENS)
            .expireAfterAccess(CACHE_IDLE_TIME)
            .build());
  }

  private DefaultJWTProcessor<SecurityContext> processor(JWKSet keys) {
    DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();
    // RFC 9068 gives access tokens their own type.
    processor.setJWSTypeVerifier(
        new DefaultJOSEObjectTypeVerifier<>(
            JOSEObjectType.JWT,
            new JOSEObjectType("at+jwt"),
            new JOSEObjectType("application/at+jwt"),
            null));
    processor.setJWSKeySelector(
        new JWSVerificationKeySelector<>(ALGORITHMS, new ImmutableJWKSet<>(keys)));
    JWTClaimsSet.Builder exact = new JWTClaimsSet.Builder();
    if (!settings.issuer().isEmpty()) {
      exact.issuer(settings.issuer());
    }
    processor.setJWTClaimsSetVerifier(
        new DefaultJWTClaimsVerifier<>(settings.audience(), exact.build(), Set.of("exp")) {
          @Override
          protected Date currentTime() {
            return Date.from(clock.instant());
          }
        });
    return processor;
  }

  /** Fetches the keys again when that is due. Does not wait for them. */
  void reload() {
    issuer.refreshIfDue();
  }

  /**
   * Returns the caller of a token; empty if the token is invalid.
   *
   * @throws StatusRuntimeException UNAVAILABLE if no known key verifies the token and the issuer's
   *     current keys cannot be fetched in time, so that clients retry
   */
  Optional<Caller> find(String token) {
    Generation known = current;
    Caller caller = known.callers().getIfPresent(token);
    if (caller != null) {
      return Optional.of(caller);
    }
    try {
      SignedJWT jwt = SignedJWT.parse(token);
      try {
        return Optional.of(verify(known, token, jwt));
      } catch (BadJOSEException e) {
        if (!isKeyUnknown(known, jwt, e)) {
          throw e;
        }
      }
      boolean upToDate = issuer.refresh();
      Generation refreshed = current;
      if (!refreshed.keys().equals(known.keys())) {
        return Optional.of(verify(refreshed, token, jwt));
      }
      if (!upToDate) {
        throw Errors.retryable(
            Status.Code.UNAVAILABLE,
            ErrorReason.ERROR_REASON_NOT_READY,
            "cannot verify the JWT: its key is unknown and the issuer's keys have not arrived; retry",
            RETRY_AFTER);
      }
    } catch (ParseException | BadJOSEException | JOSEException invalid) {
      log.debug("A JWT was rejected", invalid);
    }
    return Optional.empty();
  }

  private Caller verify(Generation generation, String token, SignedJWT jwt)
      throws BadJOSEException, JOSEException {
    Caller caller = toCaller(generation.processor().process(jwt, null));
    generation.callers().put(token, caller);
    return caller;
  }

  /** Without a key id, a rotated key only shows as a wrong signature. */
  private static boolean isKeyUnknown(Generation known, SignedJWT jwt, BadJOSEException rejection) {
    String id = jwt.getHeader().getKeyID();
    return ALGORITHMS.contains(jwt.getHeader().getAlgorithm())
        && (id == null
            ? !(rejection instanceof BadJWTException)
            : known.keys().getKeyByKeyId(id) == null);
  }

  private Caller toCaller(JWTClaimsSet claims) {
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

  /** Ignores the roles of other systems, and the peer role, which a JWT must never grant. */
  private static Optional<Grant> grantOf(String role) {
    try {
      return Grant.parse("role", role).stream()
          .filter(each -> each.role() != Role.PEER)
          .findFirst();
    } catch (IllegalArgumentException foreignRole) {
      return Optional.empty();
    }
  }

  private static @Nullable Object claim(Map<String, Object> claims, String path) {
    if (claims.containsKey(path)) {
      return claims.get(path);
    }
    int dot = path.indexOf('.');
    if (dot > 0 && claims.get(path.substring(0, dot)) instanceof Map<?, ?> inner) {
      @SuppressWarnings("unchecked") // The keys of a JSON object are strings.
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
