package org.tallyring.cli.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.cli.console.CliException;
import org.tallyring.rpc.certificate.CertificateAuthority;
import org.tallyring.transport.credential.CertificateFiles;

/** Tests against a fake Kubernetes API server that holds one secret. */
final class KubernetesSecretTest {

  private static final JsonMapper JSON = new JsonMapper();
  private static final String SECRETS = "/api/v1/namespaces/counting/secrets";

  @TempDir Path directory;

  private HttpsServer server;
  private @Nullable ObjectNode secret;
  private int changes;

  @BeforeEach
  void start() throws IOException {
    Path account = Files.createDirectory(directory.resolve("account"));
    Files.writeString(account.resolve("namespace"), "counting");
    Files.writeString(account.resolve("token"), "of-the-pod\n");
    CertificateAuthority.in(account, Instant.now())
        .issue(
            "kubernetes",
            List.of("127.0.0.1"),
            Instant.now(),
            account.resolve("api.pem"),
            account.resolve("api.key"));
    Files.copy(account.resolve(CertificateAuthority.CERTIFICATE), account.resolve("ca.crt"));
    server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(
        new HttpsConfigurator(
            CertificateFiles.open(account.resolve("api.pem"), account.resolve("api.key"), null)
                .context()));
    server.createContext(SECRETS, this::respond);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private void respond(HttpExchange exchange) throws IOException {
    boolean authenticated =
        "Bearer of-the-pod".equals(exchange.getRequestHeaders().getFirst("Authorization"));
    boolean isCollection = exchange.getRequestURI().getPath().equals(SECRETS);
    byte[] body = exchange.getRequestBody().readAllBytes();
    int status =
        switch (exchange.getRequestMethod()) {
          case "GET" -> secret == null ? 404 : 200;
          case "POST" -> isCollection && secret == null ? store(body, 201) : 409;
          case "PUT" -> !isCollection && hasCurrentVersion(body) ? store(body, 200) : 409;
          default -> 405;
        };
    byte[] response =
        authenticated && secret != null ? JSON.writeValueAsBytes(secret) : new byte[] {'!'};
    exchange.sendResponseHeaders(authenticated ? status : 401, response.length);
    exchange.getResponseBody().write(response);
    exchange.close();
  }

  private int store(byte[] body, int status) throws IOException {
    ObjectNode stored = (ObjectNode) JSON.readTree(body);
    changes++;
    stored.withObject("/metadata").put("resourceVersion", String.valueOf(changes));
    secret = stored;
    return status;
  }

  private boolean hasCurrentVersion(byte[] body) throws IOException {
    return secret != null && JSON.readTree(body).at("/metadata/resourceVersion").asInt() == changes;
  }

  private KubernetesSecret open() {
    return KubernetesSecret.of(
        "shop-security",
        Map.of(
            "KUBERNETES_SERVICE_HOST",
            "127.0.0.1",
            "KUBERNETES_SERVICE_PORT",
            String.valueOf(server.getAddress().getPort())),
        directory.resolve("account"));
  }

  @Test
  void directoryRoundTripsThroughTheSecret() throws IOException {
    Path first = Files.createDirectory(directory.resolve("first"));
    Files.writeString(first.resolve("callers"), "checkout\n");
    KubernetesSecret created = open();
    created.readInto(first);
    created.writeFrom(first);
    assertThat(Objects.requireNonNull(secret).at("/metadata/name").asText())
        .isEqualTo("shop-security");

    Path second = directory.resolve("second");
    KubernetesSecret found = open();
    found.readInto(second);
    assertThat(second.resolve("callers")).hasContent("checkout\n");
    found.writeFrom(second);
    assertThat(changes).as("nothing was new").isEqualTo(1);

    Files.writeString(second.resolve("callers"), "billing\n");
    found.writeFrom(second);
    open().readInto(first);
    assertThat(first.resolve("callers")).hasContent("billing\n");
  }

  @Test
  void doesNotOverwriteAConcurrentlyCreatedSecret() throws IOException {
    Path files = Files.createDirectory(directory.resolve("folder"));
    Files.writeString(files.resolve("callers"), "checkout\n");
    KubernetesSecret stale = open();
    stale.readInto(files);
    open().writeFrom(files);

    assertThatThrownBy(() -> stale.writeFrom(files))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("shop-security: Kubernetes returned 409");
  }

  @Test
  void onlyTheOwnerCanReadRestoredFiles() throws IOException {
    Path files = Files.createDirectory(directory.resolve("files"));
    Path key = Files.writeString(files.resolve("server.key"), "private\n");
    Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-r--r--"));
    open().writeFrom(files);

    for (Path target : List.of(directory.resolve("empty"), files)) {
      open().readInto(target);

      assertThat(Files.getPosixFilePermissions(target.resolve("server.key")))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
      assertThat(target.toFile().list()).containsExactly("server.key");
    }
  }

  @Test
  void failsOutsideAPod() {
    assertThatThrownBy(() -> KubernetesSecret.ofThisPod("shop-security", Map.of()))
        .isInstanceOf(CliException.class)
        .hasMessageContaining("expected: to run in a Kubernetes pod");
  }
}
