package org.tallyring.systemtests.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.rpc.Code;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.rpc.authentication.CallerFile;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.transport.credential.CertificateFiles;
import org.tallyring.transport.credential.Credentials;
import org.tallyring.transport.credential.ShownToken;

/** A token with the role {@code ingest} records on every interface, and learns no count. */
@Tag(Tier.INTEGRATIONS)
final class IngestRoleIT {

  @RegisterExtension static final Processes processes = new Processes();

  private static int port;
  private static SecurityDirectory security;
  private static Path token;
  @AutoClose private static ClusterApi admin;

  @BeforeAll
  static void start() throws IOException {
    Path data = processes.directory().resolve("data");
    port = Ports.base(0, 1, 20);
    processes
        .start(
            "standalone",
            List.of("-Xmx256m", "-XX:TieredStopAtLevel=1"),
            List.of(
                "standalone",
                "--secure",
                "--shards=1",
                "--ranges=4",
                "--data=" + data,
                "--port=" + port))
        .awaitOutput("tallyring is ready", Waits.TIMEOUT);
    security = new SecurityDirectory(data.resolve("security"));
    token =
        Files.writeString(
            data.resolve("site.token"),
            new CallerFile(security.callers())
                .add("site", Grant.parse("", "ingest:shop,write:default"), null));
    admin = api(0, security.adminToken());
    admin.post(
        "/v1/namespaces",
        "{\"name\":\"shop\",\"metrics\":[\"clicks\",{\"name\":\"stock\",\"minimum\":0}]}");
    for (int server = 0; server < 2; server++) {
      try (ClusterApi site = api(server, token)) {
        await().ignoreExceptions().until(() -> site.topology().getRangeCount() > 0);
      }
    }
  }

  /** Server 0 is the aggregator, and 1 the shard. */
  private static ClusterApi api(int server, Path tokenFile) {
    return new ClusterApi(
        "127.0.0.1:" + (port + server),
        Credentials.of(
            CertificateFiles.open(null, null, security.authority()), ShownToken.in(tokenFile)));
  }

  private static void assertClicks(String key, long count) {
    assertThat(admin.counts("shop", "clicks", List.of(key))).containsEntry(key, count);
  }

  private static int post(ClusterApi api, String path, String body) {
    return api.post("/v1/" + path, body.replace('\'', '"')).status();
  }

  @Test
  void overRest() throws IOException {
    String events = "namespaces/shop/events";
    String click = "{'key':'rest','metric':'clicks'}";
    String track =
        "{'writeKey':'shop:"
            + Files.readString(token)
            + "','event':'clicks','properties':{'product_id':'rest'}%s}";
    try (ClusterApi site = api(0, token)) {
      assertThat(
              List.of(
                  post(site, events, click),
                  post(site, "track", track.formatted("")),
                  post(site, events + "?metric=clicks&delta=n", "{'key':'rest','n':5}"),
                  post(site, "namespaces/default/events?returning=count", click)))
          .containsOnly(200);
      assertThat(
              List.of(
                  post(site, events + "?returning=count", click),
                  post(
                      site,
                      events,
                      click + "{'key':'a','metric':'clicks','maximum':0,'per':'all'}"),
                  post(site, events, click + "{'key':'a','metric':'stock','delta':-1}"),
                  post(site, "track", track.formatted(",'maximum':0,'per':'all'")),
                  site.get("/top-k?namespace=shop").status(),
                  site.get("/v1/namespaces/shop/metrics").status(),
                  site.get("/v1/ranges").status()))
          .containsOnly(403);
    }
    assertClicks("rest", 7);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void overGrpc(int server) throws Exception {
    ByteString key = ByteString.copyFromUtf8("grpc-" + server);
    RecordRequest.Builder request =
        RecordRequest.newBuilder()
            .setNamespace("shop")
            .addIncrements(Increment.newBuilder().setKey(key).setMetric("clicks"));
    RecordBatch batch =
        RecordBatch.newBuilder()
            .setNamespace("shop")
            .setRangeId(new RangeTable(4).rangeOf(new KeyHash("shop").hash(key.toByteArray())))
            .setSequence(1)
            .addMetrics("clicks")
            .setKeys(key)
            .addKeyLengths(key.size())
            .build();
    RecordStreamRequest.Builder message =
        RecordStreamRequest.newBuilder().setBatch(batch.toBuilder().setReturnCounts(true));
    message
        .addTogetherBuilder()
        .setBatch(
            batch.toBuilder()
                .addSourceParts(SourcePart.newBuilder().setSource("log").setPart("1"))
                .addPositionOffsets(0));
    message.addTogetherBuilder().setBatch(batch);

    try (ClusterApi site = api(server, token)) {
      site.counters().record(request.build());
      assertThatThrownBy(() -> site.counters().record(request.setReturnCounts(true).build()))
          .hasMessageStartingWith("PERMISSION_DENIED: a returned count needs the role write:shop");
      var stream =
          CounterServiceGrpc.newBlockingV2Stub(site.counters().getChannel()).recordStream();
      stream.write(message.build());
      stream.halfClose();
      List<RecordStreamResponse> responses = new ArrayList<>();
      while (stream.hasNext()) {
        RecordStreamResponse response = stream.read();
        responses.add(response);
        responses.addAll(response.getTogetherList());
      }
      assertThat(responses)
          .extracting(response -> Code.forNumber(response.getError().getCode()))
          .containsExactly(Code.PERMISSION_DENIED, Code.PERMISSION_DENIED, Code.OK);
    }
    assertClicks(key.toStringUtf8(), 2);
  }

  @ParameterizedTest
  @EnumSource
  void throughALibrary(Library library) {
    Library.build(processes);
    List<String> command = new ArrayList<>(library.command(List.of()));
    command.addAll(List.of("127.0.0.1:" + port, "shop", "60000", "1000", "0", "30000"));
    Service service =
        new Service(
            library,
            "shop",
            processes.startProgram(
                library.name(),
                command,
                Map.of(
                    "TALLY_CA",
                    security.authority().toString(),
                    "TALLY_TOKEN_FILE",
                    token.toString())));
    String key = library.name();

    service.send("record", "clicks", key, "1", "");
    service.send("record", "stock", "decrement", "-1", "");
    service.send("acquire", "clicks", "quota", "10", "60000");
    service.flush();
    service.send("next", "clicks", key, "10", "");
    service.send("record", "clicks", key, "1", "");
    service.flush();

    List.of("decrement", "quota", key)
        .forEach(denied -> service.awaitLine("failed", denied, "NOT_PERMITTED"));
    service.exit();
    assertClicks(key, 2);
  }

  private static Tally.Outcome tally(String command, String... options) {
    List<String> all = new ArrayList<>(List.of(options));
    all.addAll(
        List.of(
            "--namespace=shop",
            "--metric=clicks",
            "--ca=" + security.authority(),
            "--token-file=" + token));
    return new Tally(processes, "127.0.0.1:" + port).run(command, all.toArray(String[]::new));
  }

  @Test
  void throughTheCommandLine() throws IOException {
    String file =
        Files.writeString(processes.directory().resolve("clicks.csv"), "sku,n\ncli,2\n").toString();

    tally("record", "cli").assertSuccess();
    assertThat(tally("replay", "--key=sku", "--delta=n", file).assertSuccess().stderr())
        .contains("without the role write:shop, the import is not remembered");
    assertThat(
            List.of(
                tally("record", "cli", "--returning=count"),
                tally("record", "cli", "--maximum=0", "--per=all"),
                tally("replay", "--key=sku", "--source=log", file)))
        .allMatch(
            outcome -> outcome.exitCode() != 0 && outcome.stderr().contains("the role write:shop"));
    assertClicks("cli", 3);
  }
}
