package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.ManualLoop;
import org.tallyring.client.topology.TopologyFeed;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.transport.thread.TimerThread;

/** Tests reads and watches with two aggregators, in virtual time. */
final class StalledServerTest {

  private final ManualLoop loop = new ManualLoop();
  private final ShardChannels channels = new ShardChannels(InProcessChannelBuilder::forName);
  private final QueryCalls calls = new QueryCalls("shop", Query.of("clicks"));
  private final Aggregator first = new Aggregator("first");
  private final Aggregator second = new Aggregator("second");
  private final TopologyFeed feed =
      new TopologyFeed(List.of("first", "second"), channels, loop, new Random(1));
  @AutoClose private final TimerThread timer = new TimerThread("timer");
  private final Reader reader =
      new Reader("shop", Duration.ofMinutes(1), feed, channels, loop, timer, loop, new Random(1));
  private final List<String> results = new ArrayList<>();

  StalledServerTest() throws IOException {}

  @AfterEach
  void close() {
    reader.close();
    channels.close();
    first.server.shutdownNow();
    second.server.shutdownNow();
  }

  @Test
  void readsAvoidAFrozenServerUntilTheEndOfItsProbation() {
    first.frozen = true;
    readFor(2);
    readFor(0);
    first.thaw();
    readFor(5);
    readFor(0);
    readFor(0);

    assertThat(results).containsExactly("second", "second", "second", "second", "first");
  }

  @Test
  void aSlowQueryStaysOnItsServer() {
    first.delay = Duration.ofSeconds(8);
    readFor(8);

    assertThat(results).containsExactly("first");
  }

  @Test
  void anAttemptSurvivesAStallOfAllServers() {
    first.frozen = true;
    second.frozen = true;
    readFor(8);
    first.thaw();

    assertThat(results).containsExactly("first");
  }

  @Test
  void aWatchLeavesOnlyAFrozenServer() {
    var _ = reader.watch(calls.watch(), result -> results.addAll(result.notes()));
    loop.advance(Duration.ofMinutes(1));
    assertThat(results).containsExactly("first");

    first.frozen = true;
    loop.advance(Duration.ofSeconds(3));

    assertThat(results).containsExactly("first", "second");
  }

  @Test
  void readsLeaveAServerThatLacksRanges() {
    first.partition();
    readFor(0);
    readFor(0);
    readFor(0);
    second.partition();
    readFor(0);
    readFor(0);

    assertThat(results).containsExactly("first", "second", "second", "second", "first");
  }

  @Test
  void aWatchLeavesAServerThatLacksRanges() {
    first.partition();
    var _ = reader.watch(calls.watch(), result -> results.addAll(result.notes()));
    loop.advance(Duration.ofMinutes(1));

    assertThat(results).containsExactly("first", "second");
  }

  @Test
  void aWatchOutlastsTheReplacementOfItsToken() {
    var watch = reader.watch(calls.watch(), result -> results.addAll(result.notes()));
    loop.runAll();

    first.revokeToken();
    second.revokeToken();
    loop.advance(Duration.ofSeconds(10));
    second.rejectsToken = false;
    loop.advance(Duration.ofSeconds(10));

    assertThat(results).containsExactly("first", "second");
    assertThat(watch.ended()).isNotDone();
  }

  @Test
  void aWatchEndsIfItsTokenIsNotReplaced() {
    var watch = reader.watch(calls.watch(), result -> {});
    loop.runAll();
    first.revokeToken();
    second.revokeToken();

    var neverAccepted = reader.watch(calls.watch(), result -> {});
    loop.runAll();
    assertThat(neverAccepted.ended()).isCompletedExceptionally();

    loop.advance(Duration.ofSeconds(20));
    assertThat(watch.ended()).isCompletedExceptionally();
  }

  private void readFor(int seconds) {
    var _ =
        reader
            .sendAsync(calls.once(), reader.deadline())
            .thenAccept(result -> results.addAll(result.notes()));
    loop.advance(Duration.ofSeconds(seconds));
  }

  /** Responds with its name. */
  private final class Aggregator extends QueryServiceGrpc.QueryServiceImplBase implements Executor {
    private final List<Runnable> held = new ArrayList<>();
    private QueryResponse response;
    private final Server server;
    private Duration delay = Duration.ZERO;
    private boolean frozen;
    private boolean rejectsToken;
    private final List<StreamObserver<QueryResponse>> watchers = new ArrayList<>();

    Aggregator(String name) throws IOException {
      response = QueryResponse.newBuilder().addNotes(name).build();
      server = InProcessServerBuilder.forName(name).executor(this).addService(this).build().start();
    }

    @Override
    public void execute(Runnable task) {
      if (frozen) {
        held.add(task);
      } else {
        loop.execute(task);
      }
    }

    void partition() {
      response =
          response.toBuilder()
              .setLabel(AnswerLabel.newBuilder().setRangesTotal(8).setRangesIncluded(3))
              .build();
    }

    void revokeToken() {
      rejectsToken = true;
      watchers.forEach(watcher -> watcher.onError(Status.UNAUTHENTICATED.asException()));
      watchers.clear();
    }

    void thaw() {
      frozen = false;
      held.forEach(loop::execute);
      loop.runAll();
    }

    @Override
    public void query(QueryRequest request, StreamObserver<QueryResponse> call) {
      loop.schedule(
          () -> {
            call.onNext(response);
            call.onCompleted();
          },
          delay);
    }

    @Override
    public void watchQuery(QueryRequest request, StreamObserver<QueryResponse> call) {
      if (rejectsToken) {
        call.onError(Status.UNAUTHENTICATED.asException());
      } else {
        watchers.add(call);
        call.onNext(response);
      }
    }
  }
}
