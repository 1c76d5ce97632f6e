package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.access.CallerFile;
import org.tallyring.access.Grant;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.credential.CertificateFiles;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/** Tests a cluster with TLS and authentication through the client, REST and the CLI. */
@Tag(Tier.INTEGRATIONS)
final class SecurityIT {

  private static final List<String> NAMES = List.of("localhost", "127.0.0.1");

  @RegisterExtension static final Processes processes = new Processes();

  private static SecurityDirectory security;
  private static String address;

  @BeforeAll
  static void start() {
    Path data = processes.directory().resolve("data");
    int port = Ports.base(0, 1, 2, 3, 20);
    address = "127.0.0.1:" + port;
    security = new SecurityDirectory(data.resolve("security"));
    processes
        .start(
            "standalone",
            List.of("-Xmx512m", "-XX:TieredStopAtLevel=1"),
            List.of(
                "standalone",
                "--secure",
                "--ranges",
                "8",
                "--data",
                data.toString(),
                "--port",
                String.valueOf(port)))
        .awaitOutput("tallyring is ready: https://" + address, Duration.ofSeconds(60));
  }

  private static TallyringClient.Builder client(String token) {
    return TallyringClient.builder()
        .servers(address)
        .tls(security.authority())
        .token(token)
        .deadline(Duration.ofSeconds(30));
  }

  private static String admin() throws Exception {
    return Files.readString(security.adminToken()).strip();
  }

  /** Uses a new TLS context and connection, so that each request sees the current certificate. */
  private static HttpResponse<String> get(String path, String token) throws Exception {
    return HttpClient.newBuilder()
        .sslContext(sslContext())
        .build()
        .send(
            HttpRequest.newBuilder(URI.create("https://" + address + path))
                .header("authorization", "Bearer " + token)
                .build(),
            BodyHandlers.ofString());
  }

  private static SSLContext sslContext() throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    TrustManager authority = CertificateFiles.open(null, null, security.authority()).trustManager();
    context.init(null, new TrustManager[] {authority}, null);
    return context;
  }

  @Test
  void certificatesAreReplacedUnderLoadWithoutAFailedCall() throws Exception {
    String token = admin();
    List<String> failures = new CopyOnWriteArrayList<>();
    AtomicBoolean stopped = new AtomicBoolean();
    AtomicLong sent = new AtomicLong();
    try (TallyringClient client =
        client(token).onFailure(failed -> failures.add(failed.toString())).build()) {
      CompletableFuture<Void> load =
          CompletableFuture.runAsync(
              () -> {
                while (!stopped.get()) {
                  client.record("clicks", "oak-desk");
                  if (sent.incrementAndGet() % 1_000 == 0) {
                    client.flush();
                  }
                }
              });
      for (int i = 0; i < 2; i++) {
        security.renew(NAMES, Instant.now());
        String expected =
            CertificateFiles.open(security.certificate(), security.key(), null)
                .own()
                .orElseThrow()
                .getSerialNumber()
                .toString();
        await()
            .until(
                () -> {
                  HttpResponse<String> response = get("/v1/cluster", token);
                  if (response.statusCode() != 200) {
                    failures.add(response.body());
                  }
                  X509Certificate presented =
                      (X509Certificate)
                          response.sslSession().orElseThrow().getPeerCertificates()[0];
                  return presented.getSerialNumber().toString().equals(expected);
                });
      }
      stopped.set(true);
      load.join();
      client.flush();
      assertThat(failures).isEmpty();
      assertThat(client.count("clicks", "oak-desk")).isEqualTo(sent.get());
    }
  }

  @Test
  void aTokenGrantsItsRolesUntilItIsRevoked() throws Exception {
    try (TallyringClient all = client(admin()).build()) {
      all.namespaces().create("shop", List.of("clicks"));
    }
    CallerFile callers = new CallerFile(security.callers());
    String writer = callers.add("writer", Grant.parse("", "write:shop"), null);
    await().until(() -> get("/v1/session", writer).statusCode() == 200);
    try (TallyringClient client = client(writer).namespace("shop").build();
        TallyringClient elsewhere = client(writer).build()) {
      client.recordAsync(Increment.of("clicks", "lamp")).join();
      assertThatThrownBy(() -> client.count("clicks", "lamp"))
          .isInstanceOf(TallyringException.class)
          .hasMessageContaining("caller writer lacks the role read:shop");
      assertThatThrownBy(() -> elsewhere.recordAsync(Increment.of("clicks", "lamp")).join())
          .hasMessageContaining("caller writer lacks the role write:default");
    }
    callers.remove("writer");
    await().until(() -> get("/v1/session", writer).statusCode() == 401);
    assertThat(Files.readString(security.path().resolveSibling("audit.log")))
        .contains(
            "\"caller\":\"admin\",\"address\":\"127.0.0.1\",\"call\":\"AdminService/CreateNa");
  }

  @Test
  void metricsShowWhenTheCertificateExpires() throws Exception {
    assertThat(get("/metrics", admin()).body()).contains("\ntallyring_certificate_left_seconds ");
  }

  @Test
  void benchAuthenticatesWithAToken() {
    TallyProcess bench =
        processes.start(
            "bench",
            List.of("-Xmx256m", "-XX:TieredStopAtLevel=1"),
            List.of(
                "bench",
                "--server",
                address,
                "--ca",
                security.authority().toString(),
                "--token-file",
                security.adminToken().toString(),
                "--metrics-url",
                "https://" + address + "/metrics",
                "--unary",
                "--rate",
                "100",
                // The TLS handshakes can take all of a short measurement.
                "--warm-up",
                "2",
                "--seconds",
                "2",
                "--keys",
                "1000",
                "--readers",
                "1",
                "--verify",
                "--output",
                "json"));

    assertThat(bench.awaitExit(Duration.ofSeconds(60))).as(bench.stderr()).isZero();
    assertThat(bench.stdout()).contains("\"errors\":{}").doesNotContain("\"acknowledged\":0");
  }
}
