package org.tallyring.access;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.credential.CertificateFiles;
import org.tallyring.proto.credential.Credentials;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/** Knows who calls a server, by what he shows. Thread-safe. */
public final class Authenticator {

  /** Lets everybody do everything. */
  public static final Authenticator OPEN =
      new Authenticator(AuthSettings.NONE, Map.of(), InstantSource.system());

  private static final Logger log = LoggerFactory.getLogger(Authenticator.class);

  private static final String BEARER = "Bearer ";

  private final AuthSettings settings;
  private final Map<String, Caller> always;
  private final InstantSource clock;
  private final @Nullable JwtVerifier signed;
  private final Set<Runnable> streamChecks = ConcurrentHashMap.newKeySet();

  /** By what they show, as {@link CallerLine} has it. */
  private volatile Map<String, Caller> callers = Map.of();

  private volatile long changes;
  private String told = "";

  private Authenticator(AuthSettings settings, Map<String, Caller> always, InstantSource clock) {
    this.settings = settings;
    this.always = always;
    this.clock = clock;
    signed = settings.signed() == null ? null : new JwtVerifier(settings.signed(), clock);
    callers = read();
  }

  /**
   * A gate.
   *
   * @throws IllegalArgumentException if something named by the settings cannot be used
   */
  public static Authenticator of(AuthSettings settings, InstantSource clock) {
    return settings.equals(AuthSettings.NONE) ? OPEN : new Authenticator(settings, Map.of(), clock);
  }

  /**
   * As above, for a process that has several servers of a cluster in it.
   *
   * @param peerToken what these show each other
   */
  public static Authenticator of(AuthSettings settings, InstantSource clock, String peerToken) {
    Caller peer =
        CallerLine.ofToken("this-process", Grant.parse("", "peer"), peerToken, null).caller();
    return settings.equals(AuthSettings.NONE)
        ? OPEN
        : new Authenticator(settings, Map.of(CallerLine.hashOf(peerToken), peer), clock);
  }

  private Map<String, Caller> read() {
    Map<String, Caller> known = new HashMap<>(always);
    if (settings.callers() != null) {
      for (CallerLine line : new CallerFile(settings.callers()).read()) {
        known.put(line.shown(), line.caller());
      }
    }
    return Map.copyOf(known);
  }

  /** Whether everybody may do everything. */
  public boolean isOpen() {
    return this == OPEN;
  }

  /** Reloads the files, then ends the streams of callers that are no longer authorized. */
  public void readAgain() {
    reload();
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
  private synchronized void reload() {
    if (signed != null) {
      signed.readAgain();
    }
    try {
      Map<String, Caller> now = read();
      if (!now.equals(callers)) {
        callers = now;
        changes++;
        log.info("Reloaded the callers file, which has {} callers", now.size() - always.size());
      }
      told = "";
    } catch (IllegalArgumentException e) {
      String problem = String.valueOf(e.getMessage());
      if (!problem.equals(told)) {
        told = problem;
        log.warn("{}; the previously loaded callers remain valid", problem);
      }
    }
  }

  /** Rises whenever somebody may have lost or got a role. */
  long changes() {
    return changes;
  }

  /** Whether a caller's time has not ended. */
  boolean isKnown(Caller caller) {
    return caller.until().equals(Instant.MAX) || clock.instant().isBefore(caller.until());
  }

  /**
   * Finds out who calls.
   *
   * @param authorization {@code Bearer} and a token; null for none
   * @param connection the connection, which may know a certificate; null if it is not encrypted
   * @throws StatusRuntimeException UNAUTHENTICATED if nobody known shows that
   */
  public Caller identify(@Nullable String authorization, @Nullable SSLSession connection) {
    if (isOpen()) {
      return Caller.ANYBODY;
    }
    Optional<Caller> caller =
        authorization == null ? ofCertificate(connection) : ofToken(authorization);
    return caller
        .filter(this::isKnown)
        .orElseThrow(
            () ->
                unknown(
                    authorization == null
                        ? "authentication failed: no token; send the header Authorization: Bearer TOKEN"
                        : "authentication failed: the token is invalid or has expired"));
  }

  /**
   * Whether a server that shows this would be known as one of the cluster: else no server would let
   * another one in.
   */
  boolean knowsAsPeer(Credentials shown, @Nullable CertificateFiles certificates) {
    Optional<Caller> caller =
        shown
            .token()
            .map(token -> ofToken(BEARER + token))
            .orElseGet(
                () ->
                    certificates == null
                        ? Optional.empty()
                        : certificates.own().flatMap(this::ofCertificate));
    return isOpen() || caller.filter(Caller::isPeer).isPresent();
  }

  private static StatusRuntimeException unknown(String message) {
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
    return signed == null ? Optional.empty() : signed.find(token);
  }

  private Optional<Caller> ofCertificate(@Nullable SSLSession connection) {
    if (connection == null) {
      return Optional.empty();
    }
    try {
      Certificate[] shown = connection.getPeerCertificates();
      return shown.length > 0 && shown[0] instanceof X509Certificate certificate
          ? ofCertificate(certificate)
          : Optional.empty();
    } catch (SSLPeerUnverifiedException none) {
      return Optional.empty();
    }
  }

  private Optional<Caller> ofCertificate(X509Certificate certificate) {
    return names(certificate).stream()
        .map(name -> callers.get(CallerLine.ofCertificate(name)))
        .filter(Objects::nonNull)
        .findFirst();
  }

  /** The common name, and the other names that are texts. */
  private static List<String> names(X509Certificate certificate) {
    List<String> names = new ArrayList<>();
    try {
      for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
        if (part.getType().equalsIgnoreCase("CN")) {
          names.add(part.getValue().toString());
        }
      }
      Collection<List<?>> others = certificate.getSubjectAlternativeNames();
      if (others != null) {
        for (List<?> other : others) {
          if (other.get(1) instanceof String name) {
            names.add(name);
          }
        }
      }
    } catch (InvalidNameException | CertificateParsingException e) {
      log.debug("Cannot read the subject alternative names of a client certificate", e);
    }
    return names;
  }
}
