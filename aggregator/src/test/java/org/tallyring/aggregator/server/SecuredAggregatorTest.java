package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.DeleteSnapshotRequest;
import org.tallyring.proto.v1.DeleteSnapshotResponse;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.ListSnapshotsRequest;
import org.tallyring.proto.v1.ListSnapshotsResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RebalanceRequest;
import org.tallyring.proto.v1.SetThresholdResponse;
import org.tallyring.proto.v1.SnapshotInfo;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;
import org.tallyring.proto.v1.Webhook;

/** Tests authorization and audit logging for callers with limited roles. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SecuredAggregatorTest {
  private static final String URL = "https://hooks.example/T0/secret";

  private SecuredAggregator secured;
  private RunningAggregator running;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    secured = new SecuredAggregator(directory);
    running = secured.running;
  }

  @AfterAll
  void stop() {
    secured.close();
  }

  private AdminServiceGrpc.AdminServiceBlockingStub admin(String token) {
    return AdminServiceGrpc.newBlockingStub(secured.channel(token)).withDeadlineAfter(TIMEOUT);
  }

  private static NamespaceDefinition.Builder namespace(String name) {
    return NamespaceDefinition.newBuilder()
        .setName(name)
        .setUid(name.length() + 100)
        .addMetrics(MetricDefinition.newBuilder().setName("clicks"));
  }

  @Test
  void onlyAdminsSeeWebhookUrls() throws Exception {
    running.shards.define(
        namespace("hooked").addWebhooks(Webhook.newBuilder().setName("chat").setUrl(URL)).build());
    String reader = secured.token("hook-reader", "read:hooked,admin:other");
    GetNamespaceRequest get = GetNamespaceRequest.newBuilder().setName("hooked").build();

    assertThat(
            List.of(
                admin(reader).getNamespace(get).toString(),
                admin(reader).listNamespaces(ListNamespacesRequest.getDefaultInstance()).toString(),
                running.send(secured.request(reader, "/v1/namespaces")).body(),
                running.send(secured.request(reader, "/v1/namespaces/hooked")).body()))
        .allSatisfy(
            response -> assertThat(response).contains("hooked").doesNotContain("hooks.example"));
    assertThat(admin(secured.token("hook-admin", "admin:hooked")).getNamespace(get).toString())
        .contains(URL);
  }

  @Test
  void propagatesTheCallerAfterANamespaceLookupAndARetry() throws Exception {
    AtomicInteger attempts = new AtomicInteger();
    running.servers.stubs.on(
        AdminServiceGrpc.getSetThresholdMethod(),
        (request, call) -> {
          if (attempts.incrementAndGet() == 1) {
            call.onError(Status.UNAVAILABLE.asException());
          } else {
            call.onNext(
                SetThresholdResponse.newBuilder().setNamespace(namespace("uncached")).build());
            call.onCompleted();
          }
        });
    String token = secured.token("ada", "admin:uncached");
    running.servers.stubs.callers.clear();
    running.shards.define(namespace("uncached").build());

    HttpResponse<String> response =
        running.send(
            secured
                .request(token, "/v1/namespaces/uncached/thresholds/busy")
                .PUT(BodyPublishers.ofString("{\"window\":\"day\",\"limit\":5}")));

    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    assertThat(running.servers.stubs.callers).containsExactly("ada 127.0.0.1", "ada 127.0.0.1");
  }

  @Test
  void deniedCallsAreAuditedWithoutTheirTokens() throws Exception {
    String token = secured.token("bob", "read:default");

    running.send(secured.request(token, "/v1/namespaces/default").DELETE());
    running.send(secured.request("tallyring_wrong", "/v1/shards"));
    assertThatThrownBy(() -> admin(token).rebalance(RebalanceRequest.getDefaultInstance()))
        .hasMessageStartingWith("PERMISSION_DENIED");

    String line = "\"caller\":\"%s\",\"address\":\"127.0.0.1\",\"call\":\"%s\",\"outcome\":\"%s\"";
    await()
        .untilAsserted(() ->
            assertThat(String.join("\n", secured.audit))
                .contains(
                    line.formatted("bob", "DELETE /v1/namespaces/default", "PERMISSION_DENIED"),
                    line.formatted("bob", "AdminService/Rebalance", "PERMISSION_DENIED"),
                    line.formatted("", "GET /v1/shards", "UNAUTHENTICATED"))
                .doesNotContain("tallyring_"));
  }

  @Test
  void revocationEndsIdleWatchesAndReleasesThemAtTheShard() throws Exception {
    AtomicInteger cancelled = new AtomicInteger();
    running.servers.stubs.on(
        AdminServiceGrpc.getWatchEventsMethod(),
        (request, call) -> {
          ((ServerCallStreamObserver<WatchEventsResponse>) call)
              .setOnCancelHandler(cancelled::incrementAndGet);
          call.onNext(WatchEventsResponse.newBuilder().setResumeToken("start").build());
        });
    String token = secured.token("watcher", "read:*");
    Iterator<WatchEventsResponse> watch =
        admin(token).watchEvents(WatchEventsRequest.getDefaultInstance());
    watch.next();
    CompletableFuture<Long> events = running.stream(secured.request(token, "/v1/events"));

    secured.revoke("watcher");

    assertThatThrownBy(watch::next).hasMessageStartingWith("UNAUTHENTICATED");
    assertThat(events).succeedsWithin(TIMEOUT);
    await().until(() -> cancelled.get() == 2);
  }

  @Test
  void anAdminListsAndDeletesOnlyTheSnapshotsOfItsNamespaces() throws Exception {
    List<String> deleted = new CopyOnWriteArrayList<>();
    running.servers.stubs.on(
        AdminServiceGrpc.getListSnapshotsMethod(),
        (request, call) -> {
          call.onNext(
              ListSnapshotsResponse.newBuilder()
                  .addSnapshots(SnapshotInfo.newBuilder().setName("mine").setNamespace("shop"))
                  .addSnapshots(SnapshotInfo.newBuilder().setName("theirs").setNamespace("other"))
                  .build());
          call.onCompleted();
        });
    running.servers.stubs.on(
        AdminServiceGrpc.getDeleteSnapshotMethod(),
        (request, call) -> {
          deleted.add(request.getName());
          call.onNext(DeleteSnapshotResponse.getDefaultInstance());
          call.onCompleted();
        });
    String one = secured.token("of-one", "admin:shop,read:other");
    String two = secured.token("of-two", "admin:shop,admin:blog");

    assertThat(
            admin(one).listSnapshots(ListSnapshotsRequest.getDefaultInstance()).getSnapshotsList())
        .extracting(SnapshotInfo::getName)
        .containsExactly("mine");
    assertThat(running.send(secured.request(one, "/v1/snapshots")).body())
        .contains("mine")
        .doesNotContain("theirs");

    admin(one).deleteSnapshot(DeleteSnapshotRequest.newBuilder().setName("a").build());
    assertThatThrownBy(() ->
            admin(one)
                .deleteSnapshot(DeleteSnapshotRequest.newBuilder().setName("other:a").build()))
        .hasMessageStartingWith("PERMISSION_DENIED");
    assertThat(delete(one, "b")).isEqualTo(200);
    assertThat(delete(one, "other:b")).isEqualTo(403);
    assertThat(delete(two, "c")).isEqualTo(400);
    assertThat(delete(two, "blog:c")).isEqualTo(200);
    assertThat(delete(secured.token("of-all", "admin:*"), "d")).isEqualTo(200);
    assertThat(deleted).containsExactly("shop:a", "shop:b", "blog:c", "d");
  }

  private int delete(String token, String snapshot) throws Exception {
    return running.send(secured.request(token, "/v1/snapshots/" + snapshot).DELETE()).statusCode();
  }
}
