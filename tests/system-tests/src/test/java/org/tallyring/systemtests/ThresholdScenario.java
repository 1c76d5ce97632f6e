package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;
import org.tallyring.systemtests.cluster.Standalone;

/** A threshold that is crossed just before a crash, and the watchers of its events. */
final class ThresholdScenario {

  private static final String NAMESPACE = "events";

  private final Standalone cluster;
  private final Watcher definitions;
  private final Watcher before;
  private final String token;

  /** Collects one namespace's events of one kind. */
  private static final class Watcher implements StreamObserver<WatchEventsResponse> {
    final List<WatchEventsResponse> messages = new CopyOnWriteArrayList<>();
    final CompletableFuture<Void> end = new CompletableFuture<>();

    Watcher(AdminServiceGrpc.AdminServiceStub admin, String token, EventKind kind) {
      admin.watchEvents(
          WatchEventsRequest.newBuilder()
              .setNamespace(NAMESPACE)
              .addKinds(kind)
              .setResumeToken(token)
              .build(),
          this);
    }

    List<Event> events() {
      return messages.stream().flatMap(message -> message.getEventsList().stream()).toList();
    }

    String token() {
      return messages.stream()
          .map(WatchEventsResponse::getResumeToken)
          .filter(token -> !token.isEmpty())
          .reduce("", (earlier, later) -> later);
    }

    @Override
    public void onNext(WatchEventsResponse message) {
      messages.add(message);
    }

    @Override
    public void onError(Throwable failure) {
      end.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
      end.complete(null);
    }
  }

  private void record(String key, long delta) {
    cluster
        .api()
        .counters()
        .record(
            RecordRequest.newBuilder()
                .setNamespace(NAMESPACE)
                .addIncrements(
                    Increment.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setMetric("clicks")
                        .setDelta(delta))
                .build());
  }

  ThresholdScenario(Standalone cluster) {
    this.cluster = cluster;
    cluster.api().createNamespace(NamespaceDefinition.newBuilder().setName(NAMESPACE));
    record("sku-1", 3);
    definitions =
        new Watcher(cluster.api().adminStream(), "", EventKind.EVENT_KIND_METRICS_UPDATED);
    before = new Watcher(cluster.api().adminStream(), "", EventKind.EVENT_KIND_THRESHOLD_EXCEEDED);
    await().until(() -> !definitions.token().isEmpty());
    await().until(() -> !before.token().isEmpty());

    cluster.tally().succeed("threshold set busy --window all --limit 10 --namespace", NAMESPACE);
    await().until(() -> !definitions.events().isEmpty());
    record("sku-1", 6);
    token = before.token();
    record("sku-1", 1);
    await().until(() -> before.events().size() == 1);
    assertThat(before.token()).isNotEqualTo(token);
  }

  void assertRecovered() {
    await().until(() -> before.end.isDone() && definitions.end.isDone());

    // One watcher resumes before the event, the other after it.
    Watcher again =
        new Watcher(cluster.api().adminStream(), token, EventKind.EVENT_KIND_THRESHOLD_EXCEEDED);
    Watcher after =
        new Watcher(
            cluster.api().adminStream(), before.token(), EventKind.EVENT_KIND_THRESHOLD_EXCEEDED);
    await().until(() -> again.events().size() == 1);
    assertThat(again.events()).isEqualTo(before.events());
    Event event = again.events().get(0);
    assertThat(event.getKey().toStringUtf8()).isEqualTo("sku-1");
    assertThat(event.getThresholdExceeded().getCount()).isEqualTo(10);

    // The count drops below the threshold and crosses it again. Both watchers get only that
    // event.
    record("sku-1", -4);
    record("sku-1", 4);
    await().until(() -> after.events().size() == 1);
    await().until(() -> again.events().size() == 2);
    assertThat(after.events().get(0)).isEqualTo(again.events().get(1));
    assertThat(after.events().get(0).getNumber()).isGreaterThan(event.getNumber());
    assertThat(again.messages).allMatch(message -> message.getGapsCount() == 0);
  }
}
