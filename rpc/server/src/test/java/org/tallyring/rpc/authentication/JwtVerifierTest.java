package org.tallyring.rpc.authentication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Verifies tokens against an issuer on loopback that rotates its keys, fails and stalls. */
final class JwtVerifierTest {

  private final AtomicInteger fetches = new AtomicInteger();
  private HttpServer issuer;
  private volatile Instant now = Instant.parse("2026-12-21T10:00:00Z");
  private volatile @Nullable ECKey published;
  private volatile CompletableFuture<Boolean> released = CompletableFuture.completedFuture(true);

  @BeforeEach
  void startIssuer() throws IOException {
    issuer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    issuer.createContext(
        "/",
        exchange -> {
          fetches.incrementAndGet();
          released.join();
          ECKey key = published;
          String body = key == null ? "down" : new JWKSet(key.toPublicJWK()).toString();
          exchange.sendResponseHeaders(key == null ? 503 : 200, 0);
          exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
          exchange.close();
        });
    issuer.start();
  }

  @AfterEach
  void stopIssuer() {
    released.complete(true);
    issuer.stop(0);
  }

  @Test
  void aRotatedKeyIsFetchedOnDemandAndTheWithdrawnOneIsRejected() throws JOSEException {
    String old = token(publish("old"), "JWT");
    JwtVerifier verifier = verifier();
    assertThat(verifier.find(old)).isPresent();

    String rotated = token(publish("new"), "JWT");

    assertThat(retrying().until(() -> verifier.find(rotated), result -> true)).isPresent();
    assertThat(retrying().until(() -> verifier.find(old), result -> true)).isEmpty();
  }

  @Test
  void aWithdrawnKeyIsDroppedPeriodically() throws JOSEException {
    String old = token(publish("old"), "JWT");
    JwtVerifier verifier = verifier();
    assertThat(verifier.find(old)).isPresent();
    publish("new");

    now = now.plus(Duration.ofMinutes(5));
    verifier.reload();

    retrying().until(() -> verifier.find(old).isEmpty());
  }

  @Test
  void accessTokensAreAcceptedAndOtherTypesAreNot() throws JOSEException {
    ECKey key = publish("key");
    JwtVerifier verifier = verifier();

    assertThat(verifier.find(token(key, "at+jwt"))).isPresent();
    assertThat(verifier.find(token(key, "application/at+JWT"))).isPresent();
    assertThat(verifier.find(token(key, "logout+jwt"))).isEmpty();
  }

  @Test
  void startsWhileTheIssuerIsDown() throws JOSEException {
    JwtVerifier verifier = verifier();

    String token = token(publish("key"), "JWT");

    assertThat(retrying().until(() -> verifier.find(token), result -> true)).isPresent();
  }

  @Test
  void unknownKeysDoNotFloodTheIssuer() throws JOSEException {
    String unknown = token(publish("unknown"), "JWT");
    publish("key");
    JwtVerifier verifier = verifier();

    for (int i = 0; i < 50; i++) {
      assertThat(retrying().until(() -> verifier.find(unknown), result -> true)).isEmpty();
    }

    assertThat(fetches.get()).isLessThan(10);
  }

  @Test
  void aStalledIssuerOnlyAffectsTokensWithUnknownKeys() throws JOSEException {
    String known = token(publish("old"), "JWT");
    JwtVerifier verifier = verifier();
    released = new CompletableFuture<>();
    String rotated = token(publish("new"), "JWT");

    for (int i = 0; i < 50; i++) {
      assertThatThrownBy(() -> verifier.find(rotated)).hasMessageStartingWith("UNAVAILABLE");
    }
    assertThat(verifier.find(known)).isPresent();

    // Had the calls waited one after the other, the fetch would have timed out by now.
    released.complete(true);
    retrying().until(() -> verifier.find(rotated).isPresent());
    assertThat(fetches).hasValue(2);
  }

  /** Retries UNAVAILABLE as a client does: on a busy machine a fetch can outlast the wait. */
  private static ConditionFactory retrying() {
    return await().pollInSameThread().ignoreExceptionsInstanceOf(StatusRuntimeException.class);
  }

  private JwtVerifier verifier() {
    URI keys = URI.create("http://127.0.0.1:" + issuer.getAddress().getPort() + "/keys");
    return new JwtVerifier(new JwtSettings(keys, "", "tallyring", "sub", "roles", ""), () -> now);
  }

  private ECKey publish(String id) throws JOSEException {
    ECKey key = new ECKeyGenerator(Curve.P_256).keyID(id).generate();
    published = key;
    return key;
  }

  private String token(ECKey key, String type) throws JOSEException {
    SignedJWT token =
        new SignedJWT(
            new JWSHeader.Builder(JWSAlgorithm.ES256)
                .keyID(key.getKeyID())
                .type(new JOSEObjectType(type))
                .build(),
            new JWTClaimsSet.Builder()
                .audience("tallyring")
                .expirationTime(Date.from(now.plusSeconds(3_600)))
                .build());
    token.sign(new ECDSASigner(key));
    return token.serialize();
  }
}
