package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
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
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.GetRankRequest;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.ReadOutcome;
import org.tallyring.proto.v1.ReadRoundRequest;
import org.tallyring.proto.v1.ReadRoundServiceGrpc;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.rpc.authentication.CallerFile;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.systemtests.docs.Scenes;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;
import org.tallyring.transport.credential.CertificateFiles;
import org.tallyring.transport.credential.Credentials;
import org.tallyring.transport.credential.ShownToken;

/** Tests a cluster with TLS and authentication through the client, REST and the CLI. */
@Tag(Tier.INTEGRATIONS)
final class SecurityIT {

  private static final List<String> NAMES = List.of("localhost", "127.0.0.1");
  private static final String UNKNOWN_METHOD =
      "UNIMPLEMENTED: method: .*a read that this server has.*";
  private static final String NOT_SMALL = "INVALID_ARGUMENT: a round takes only counts of .*";

  @RegisterExtension static final Processes processes = new Processes();

  private static SecurityDirectory security;
  private static String address;
  private static String shardAddress;

  @BeforeAll
  static void start() {
    Path data = processes.directory().resolve("data");
    int port = Ports.base(0, 1, 2, 3, 20);
    address = "127.0.0.1:" + port;
    shardAddress = "127.0.0.1:" + (port + 1);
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
          CompletableFuture.runAsync(() -> {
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
            .until(() -> {
              HttpResponse<String> response = get("/v1/cluster", token);
              if (response.statusCode() != 200) {
                failures.add(response.body());
              }
              X509Certificate presented =
                  (X509Certificate) response.sslSession().orElseThrow().getPeerCertificates()[0];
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
  void theGuideRotatesAToken() throws Exception {
    Scenes scenes = Scenes.of("guides/security.md");
    assertThat(scenes.size()).isEqualTo(3);
    String old =
        new CallerFile(security.callers()).add("orders", Grant.parse("", "write:default"), null);
    Path file = Files.writeString(processes.directory().resolve("orders.token"), old);
    await().until(() -> get("/v1/session", old).statusCode() == 200);

    scenes.run(
        processes,
        Map.of(
            "PATH", BuildPaths.root().resolve("deploy/bin") + ":" + System.getenv("PATH"),
            "TALLY_SERVER", address,
            "TALLY_CA", security.authority().toString(),
            "TALLY_AUTH_CALLERS", security.callers().toString(),
            "TOKEN_FILE", file.toString()));

    await().until(() -> get("/v1/session", old).statusCode() == 401);
    assertThat(get("/v1/session", Files.readString(file).strip()).body()).contains("orders-2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"aggregator", "shard"})
  void aRoundCarriesOnlySmallReadsThatItsCallerMayMake(String server) throws Exception {
    String own = "own-" + server;
    try (TallyringClient all = client(admin()).namespace(own).build()) {
      all.namespaces().create(own, List.of("clicks"));
      all.recordAsync(Increment.of("clicks", "lamp")).join();
    }
    String token =
        new CallerFile(security.callers()).add(own, Grant.parse("", "read:" + own), null);
    await().until(() -> get("/v1/session", token).statusCode() == 200);
    boolean atShard = server.equals("shard");
    Credentials credentials =
        Credentials.of(
            CertificateFiles.open(null, null, security.authority()), ShownToken.of(token));
    ManagedChannel channel =
        Grpc.newChannelBuilder(atShard ? shardAddress : address, credentials.forChannel()).build();
    try {
      ByteString lamp = ByteString.copyFromUtf8("lamp");
      GetCountsRequest count =
          GetCountsRequest.newBuilder().setNamespace(own).setMetric("clicks").addKeys(lamp).build();
      ByteString permitted = count.toByteString();
      String counts = CounterServiceGrpc.getGetCountsMethod().getFullMethodName();
      List<ReadOutcome> outcomes = round(channel, counts, Collections.nCopies(128, permitted));
      assertThat(outcomes).hasSize(128);
      for (ReadOutcome outcome : outcomes) {
        assertThat(GetCountsResponse.parseFrom(outcome.getResponse()).getCounts(0).getCount())
            .isOne();
      }

      // An empty name means the default namespace.
      for (String other : List.of("default", "")) {
        String denied = "PERMISSION_DENIED: .*lacks the role read:default.*";
        assertRejected(
            channel,
            counts,
            denied,
            permitted,
            count.toBuilder().setNamespace(other).build().toByteString());
        assertRejected(
            channel,
            QueryServiceGrpc.getQueryMethod().getFullMethodName(),
            atShard ? UNKNOWN_METHOD : denied,
            QueryRequest.newBuilder().setNamespace(other).setRankOf(lamp).build().toByteString());
        assertRejected(
            channel,
            TopKServiceGrpc.getGetRankMethod().getFullMethodName(),
            atShard ? UNKNOWN_METHOD : denied,
            GetRankRequest.newBuilder().setNamespace(other).setKey(lamp).build().toByteString());
      }
      assertRejected(
          channel,
          ScanServiceGrpc.getScanMethod().getFullMethodName(),
          atShard ? "PERMISSION_DENIED: .*peer.*" : UNKNOWN_METHOD,
          ScanRequest.newBuilder().setRowOnly(true).build().toByteString());
      assertRejected(
          channel,
          CounterServiceGrpc.getRecordMethod().getFullMethodName(),
          UNKNOWN_METHOD,
          RecordRequest.newBuilder().setNamespace(own).build().toByteString());

      String size = "INVALID_ARGUMENT: requests: %d \\(expected: 1..128\\)";
      assertRejected(channel, counts, size.formatted(0));
      assertRejected(
          channel,
          counts,
          size.formatted(129),
          Collections.nCopies(129, permitted).toArray(ByteString[]::new));
      assertRejected(channel, "no.Such/Method", UNKNOWN_METHOD, permitted);
      assertRejected(channel, counts, NOT_SMALL, permitted, ByteString.fromHex("ffffff"));
      assertRejected(
          channel,
          counts,
          NOT_SMALL,
          count.toBuilder().addAllKeys(Collections.nCopies(8, lamp)).build().toByteString());
    } finally {
      channel.shutdownNow();
    }
  }

  private static List<ReadOutcome> round(Channel channel, String method, List<ByteString> reads) {
    List<ReadOutcome> outcomes = new ArrayList<>();
    ReadRoundServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(30, TimeUnit.SECONDS)
        .readRound(ReadRoundRequest.newBuilder().setMethod(method).addAllRequests(reads).build())
        .forEachRemaining(response -> outcomes.addAll(response.getOutcomesList()));
    return outcomes;
  }

  private static void assertRejected(
      Channel channel, String method, String pattern, ByteString... reads) {
    assertThatThrownBy(() -> round(channel, method, List.of(reads)), "%s", method)
        .hasMessageMatching(pattern);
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
