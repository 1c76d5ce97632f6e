package org.tallyring.rpc.authentication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.rpc.authorization.Caller;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.authorization.Role;

/** Tests authentication by callers file and by JWT, including expiry and revocation. */
final class AuthenticatorTest {

  @TempDir Path directory;
  private Instant now = Instant.parse("2026-12-21T10:00:00Z");

  private Authenticator authenticator(@Nullable JwtSettings signed) {
    return Authenticator.of(new AuthSettings(directory.resolve("callers"), signed), () -> now);
  }

  private static List<Grant> grants(String text) {
    return Grant.parse("roles", text);
  }

  @Test
  void acceptsATokenFromReloadUntilExpiryOrRemoval() {
    CallerFile file = new CallerFile(directory.resolve("callers"));
    String first = file.add("first", grants("write:shop"), LocalDate.parse("2026-12-22"));
    Authenticator authenticator = authenticator(null);
    assertThat(authenticator.identify("Bearer " + first, null).name()).isEqualTo("first");
    AuthorizationContext authorization =
        new AuthorizationContext(
            authenticator, RequiredPermission.of(Role.WRITE), "bearer " + first, null);
    authorization.require("shop");

    String second = file.add("second", grants("read:*,write:other"), null);
    assertThatThrownBy(() -> authenticator.identify("Bearer " + second, null))
        .hasMessageContaining("invalid or has expired");
    authenticator.reload();
    assertThat(authenticator.identify("Bearer " + second, null).may(Role.READ, "any")).isTrue();
    authorization.renew();

    now = now.plus(Duration.ofDays(1));
    assertThatThrownBy(authorization::renew)
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageStartingWith("UNAUTHENTICATED");

    AuthorizationContext other =
        new AuthorizationContext(
            authenticator, RequiredPermission.of(Role.WRITE), "Bearer " + second, null);
    other.require("other");
    file.remove("second");
    other.renew();
    authenticator.reload();
    assertThatThrownBy(other::renew).hasMessageStartingWith("UNAUTHENTICATED");
  }

  @Test
  void aLargeFileIsParsedOnceAndRejectsOnlyAdditions() throws IOException {
    Path path = directory.resolve("callers");
    Files.write(
        path,
        IntStream.range(1, 50_000)
            .mapToObj(i -> CallerLine.ofToken("t" + i, grants("read:t" + i), "s" + i, null).text())
            .toList());
    CallerFile file = new CallerFile(path);
    List<CallerLine> first = file.read();
    assertThat(file.read()).isSameAs(first);

    file.add("last", grants("read:*"), null);
    assertThat(file.read().get(0)).isSameAs(first.get(0));
    assertThatThrownBy(() -> file.add("extra", grants("read:*"), null))
        .hasMessageContaining("limit of 50000 callers");

    Files.writeString(path, "extra read:* " + CallerLine.hashOf("s"), StandardOpenOption.APPEND);
    assertThat(authenticator(null).identify("Bearer s", null).name()).isEqualTo("extra");
  }

  @Test
  void invalidCallersFileFailsStartupAndIsIgnoredOnReload() throws IOException {
    Path callers = directory.resolve("callers");
    String token = new CallerFile(callers).add("one", grants("admin:*"), null);
    Authenticator authenticator = authenticator(null);
    for (String line :
        List.of(
            "one", "two admin sha256:00", "two admin:* token", "two write:* x:y", "a b c d e")) {
      Files.writeString(callers, "# mine\n\n" + line + "\n");
      authenticator.reload();
      assertThat(authenticator.identify("Bearer " + token, null).name()).isEqualTo("one");
      assertThatThrownBy(() -> authenticator(null))
          .as(line)
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageStartingWith(callers + ", line 3: ");
    }
  }

  @Test
  void refreshesJwksAfterTheClockIsSetBack() throws Exception {
    ECKey old = new ECKeyGenerator(Curve.P_256).keyID("old").generate();
    ECKey next = new ECKeyGenerator(Curve.P_256).keyID("next").generate();
    Path keys =
        Files.writeString(directory.resolve("keys.json"), new JWKSet(old.toPublicJWK()).toString());
    new CallerFile(directory.resolve("callers")).add("one", grants("admin:*"), null);
    Authenticator authenticator =
        authenticator(
            new JwtSettings(
                keys.toUri(),
                "https://login.example",
                "tallyring",
                "email",
                "access.roles",
                "count-"));
    Files.writeString(keys, new JWKSet(next.toPublicJWK()).toString());
    now = now.minusSeconds(3_600);
    String header = "Bearer " + signed(next, "https://login.example", now.plusSeconds(60));

    authenticator.reload();

    await()
        .ignoreExceptions()
        .until(() -> authenticator.identify(header, null).name().equals("ada@shop.example"));
  }

  @Test
  void readsNameAndRolesFromAValidJwtAndRejectsInvalidOnes() throws Exception {
    ECKey key = new ECKeyGenerator(Curve.P_256).keyID(UUID.randomUUID().toString()).generate();
    ECKey foreign = new ECKeyGenerator(Curve.P_256).keyID(key.getKeyID()).generate();
    Path keys = directory.resolve("keys.json");
    Files.writeString(keys, new JWKSet(key.toPublicJWK()).toString());
    new CallerFile(directory.resolve("callers")).add("one", grants("admin:*"), null);
    Authenticator authenticator =
        authenticator(
            new JwtSettings(
                keys.toUri(),
                "https://login.example",
                "tallyring",
                "email",
                "access.roles",
                "count-"));

    String token = signed(key, "https://login.example", now.plusSeconds(60));
    Caller caller = authenticator.identify("Bearer " + token, null);
    assertThat(caller.name()).isEqualTo("ada@shop.example");
    // The role of another system and the peer role are ignored.
    assertThat(caller.grants()).isEqualTo(grants("write:shop,read:*,ingest:site"));

    for (String invalid :
        List.of(
            signed(foreign, "https://login.example", now.plusSeconds(60)),
            signed(key, "https://elsewhere.example", now.plusSeconds(60)),
            signed(key, "https://login.example", now.minusSeconds(3_600)),
            token.substring(0, token.lastIndexOf('.') + 1),
            signed(key, "https://login.example", "billing", now.plusSeconds(60)),
            "a.b.c")) {
      assertThatThrownBy(() -> authenticator.identify("Bearer " + invalid, null))
          .hasMessageStartingWith("UNAUTHENTICATED");
    }
    now = now.plusSeconds(61);
    assertThatThrownBy(() -> authenticator.identify("Bearer " + token, null))
        .as("its time is over, also for who was known")
        .hasMessageStartingWith("UNAUTHENTICATED");
  }

  private static String signed(ECKey key, String issuer, Instant end) throws JOSEException {
    return signed(key, issuer, "tallyring", end);
  }

  private static String signed(ECKey key, String issuer, String audience, Instant end)
      throws JOSEException {
    SignedJWT token =
        new SignedJWT(
            new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(key.getKeyID()).build(),
            new JWTClaimsSet.Builder()
                .issuer(issuer)
                .audience(audience)
                .claim("email", "ada@shop.example")
                .claim(
                    "access",
                    Map.of(
                        "roles",
                        List.of(
                            "count-write:shop",
                            "billing",
                            "count-peer",
                            "count-read:*",
                            "count-ingest:site")))
                .expirationTime(Date.from(end))
                .build());
    token.sign(new ECDSASigner(key));
    return token.serialize();
  }

  @Test
  void missingJwksFileFailsStartup() {
    new CallerFile(directory.resolve("callers")).add("one", grants("admin:*"), null);
    Path none = directory.resolve("none.json");
    assertThatThrownBy(
            () -> authenticator(new JwtSettings(none.toUri(), "", "tallyring", "sub", "roles", "")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("keys: " + none.toUri() + " (expected: an issuer's public keys");
  }
}
