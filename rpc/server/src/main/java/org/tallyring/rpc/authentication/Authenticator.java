package org.tallyring.rpc.authentication;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.rpc.authorization.Caller;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.rpc.certificate.CertificateNames;
import org.tallyring.transport.credential.CertificateFiles;
import org.tallyring.transport.credential.Credentials;

/** Identifies callers by bearer token, JWT or client certificate. Thread-safe. */
public final class Authenticator {

  /** Disables authentication: every caller has every role. */
  public static final Authenticator OPEN =
      new Authenticator(AuthSettings.NONE, Map.of(), InstantSource.system());

  private static final Logger log = LoggerFactory.getLogger(Authenticator.class);

  private static final String BEARER = "Bearer ";

  /** Parsing is slow, and every call between servers has the certificate of its connection. */
  private static final LoadingCache<X509Certificate, List<String>> CERTIFICATE_NAMES =
      CacheBuilder.newBuilder().weakKeys().build(CacheLoader.from(CertificateNames::of));

  private final @Nullable CallerFile file;
  private final Map<String, Caller> builtInCallers;
  private final InstantSource clock;
  private final @Nullable JwtVerifier jwtVerifier;
  private final Set<Runnable> streamChecks = ConcurrentHashMap.newKeySet();

  /** Keyed by credential, in the format of {@link CallerLine}. */
  private volatile Map<String, Caller> callers = Map.of();

  private volatile long changes;
  private List<CallerLine> loaded;
  private String loggedProblem = "";

  private Authenticator(
      AuthSettings settings, Map<String, Caller> builtInCallers, InstantSource clock) {
    file = settings.callers() == null ? null : new CallerFile(settings.callers());
    this.builtInCallers = builtInCallers;
    this.clock = clock;
    jwtVerifier = settings.signed() == null ? null : new JwtVerifier(settings.signed(), clock);
    loaded = read();
    callers = byCredential(loaded);
  }

  /**
   * Creates an authenticator.
   *
   * @throws IllegalArgumentException if the callers file or the JWT keys are unusable
   */
  public static Authenticator of(AuthSettings settings, InstantSource clock) {
    return settings.equals(AuthSettings.NONE) ? OPEN : new Authenticator(settings, Map.of(), clock);
  }

  /**
   * Creates an authenticator for a process that hosts several servers of a cluster.
   *
   * @param peerToken the token with which these servers authenticate to each other
   */
  public static Authenticator of(AuthSettings settings, InstantSource clock, String peerToken) {
    Caller peer =
        CallerLine.ofToken("this-process", Grant.parse("", "peer"), peerToken, null).caller();
    return settings.equals(AuthSettings.NONE)
        ? OPEN
        : new Authenticator(settings, Map.of(CallerLine.hashOf(peerToken), peer), clock);
  }

  private List<CallerLine> read() {
    return file == null ? List.of() : file.read();
  }

  private Map<String, Caller> byCredential(List<CallerLine> lines) {
    Map<String, Caller> known = new HashMap<>(builtInCallers);
    lines.forEach(line -> known.put(line.credential(), line.caller()));
    return known;
  }

  /** Returns whether authentication is disabled. */
  public boolean isOpen() {
    return this == OPEN;
  }

  /** Reloads the files, then ends the streams of callers that are no longer authorized. */
  public void reload() {
    loadCallers();
    for (Runnable check : streamChecks) {
      try {
        check.run();
      } catch (RuntimeException e) {
        // An exception would end the periodic reload, and with it all revocation.
        log.warn("Cannot check the authorization of an open stream", e);
      }
    }
  }

  /** Runs a check after each reload, until the returned task is run. */
  Runnable afterEachReload(Runnable check) {
    streamChecks.add(check);
    return () -> streamChecks.remove(check);
  }

  /** An invalid file changes nothing, and is logged once. */
  private synchronized void loadCallers() {
    if (jwtVerifier != null) {
      jwtVerifier.reload();
    }
    try {
      List<CallerLine> now = read();
      if (!now.equals(loaded)) {
        loaded = now;
        callers = byCredential(now);
        changes++;
        log.info("Reloaded the callers file, which has {} callers", now.size());
      }
      loggedProblem = "";
    } catch (IllegalArgumentException e) {
      String problem = String.valueOf(e.getMessage());
      if (!problem.equals(loggedProblem)) {
        loggedProblem = problem;
        log.warn("{}; the previously loaded callers remain valid", problem);
      }
    }
  }

  /** Returns a counter that increases whenever a reload changes the callers. */
  long changes() {
    return changes;
  }

  /** Returns whether the caller's credential has not expired. */
  boolean isUnexpired(Caller caller) {
    return caller.until().equals(Instant.MAX) || clock.instant().isBefore(caller.until());
  }

  /**
   * Authenticates a caller by token or, if there is no token, by client certificate.
   *
   * @param authorization the {@code Bearer TOKEN} header value; null if absent
   * @param connection the TLS session; null for a plaintext connection
   * @throws StatusRuntimeException UNAUTHENTICATED if the credential is missing, invalid or expired
   */
  public Caller identify(@Nullable String authorization, @Nullable SSLSession connection) {
    if (isOpen()) {
      return Caller.ANYBODY;
    }
    Optional<Caller> caller =
        authorization == null ? ofCertificate(connection) : ofToken(authorization);
    return caller
        .filter(this::isUnexpired)
        .orElseThrow(() ->
            unauthenticated(
                authorization == null
                    ? "authentication failed: no token; send the header Authorization: Bearer TOKEN"
                    : "authentication failed: the token is invalid or has expired"));
  }

  /**
   * Returns whether these credentials have the peer role, which servers need to call each other.
   */
  boolean acceptsAsPeer(Credentials presented, @Nullable CertificateFiles certificates) {
    Optional<Caller> caller =
        presented
            .token()
            .map(token -> ofToken(BEARER + token))
            .orElseGet(() ->
                certificates == null
                    ? Optional.empty()
                    : certificates.own().flatMap(this::ofCertificate));
    return isOpen() || caller.filter(Caller::isPeer).isPresent();
  }

  private static StatusRuntimeException unauthenticated(String message) {
    return Errors.of(Status.Code.UNAUTHENTICATED, ErrorReason.ERROR_REASON_UNKNOWN_CALLER, message);
  }

  private Optional<Caller> ofToken(String authorization) {
    if (!authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
      return Optional.empty();
    }
    String token = authorization.substring(BEARER.length()).strip();
    Caller caller = callers.get(CallerLine.hashOf(token));
    if (caller != null) {
      return Optional.of(caller);
    }
    return jwtVerifier == null ? Optional.empty() : jwtVerifier.find(token);
  }

  private Optional<Caller> ofCertificate(@Nullable SSLSession connection) {
    if (connection == null) {
      return Optional.empty();
    }
    try {
      Certificate[] presented = connection.getPeerCertificates();
      return presented.length > 0 && presented[0] instanceof X509Certificate certificate
          ? ofCertificate(certificate)
          : Optional.empty();
    } catch (SSLPeerUnverifiedException none) {
      return Optional.empty();
    }
  }

  private Optional<Caller> ofCertificate(X509Certificate certificate) {
    return CERTIFICATE_NAMES.getUnchecked(certificate).stream()
        .map(name -> callers.get(CallerLine.ofCertificate(name)))
        .filter(Objects::nonNull)
        .findFirst();
  }
}
