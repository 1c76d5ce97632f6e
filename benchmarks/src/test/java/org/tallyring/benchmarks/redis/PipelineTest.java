package org.tallyring.benchmarks.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.load.Outcomes;
import org.tallyring.load.keys.ZipfKeys;
import redis.clients.jedis.Connection;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Tests the protocol against a socket that fakes Redis. */
final class PipelineTest {

  private static final String MEMBER = ZipfKeys.key(1);

  private final Outcomes outcomes = new Outcomes();
  private final LongAdder acknowledged = new LongAdder();

  @SuppressWarnings("NullAway.Init")
  private ServerSocket listening;

  @SuppressWarnings("NullAway.Init")
  private Connection connection;

  @SuppressWarnings("NullAway.Init")
  private Socket redis;

  @BeforeEach
  void connect() throws IOException {
    listening = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    connection = new Connection("127.0.0.1", listening.getLocalPort());
    connection.setTimeoutInfinite();
    redis = listening.accept();
  }

  @AfterEach
  void close() throws IOException {
    connection.close();
    redis.close();
    listening.close();
  }

  private Pipeline pipeline(Recipe recipe, int depth) {
    return new Pipeline(connection, recipe, "hash", depth, false, outcomes, acknowledged);
  }

  private void sendReplies(String replies) throws IOException {
    redis.getOutputStream().write(replies.getBytes(US_ASCII));
  }

  private String received(int bytes) throws IOException {
    return new String(redis.getInputStream().readNBytes(bytes), US_ASCII);
  }

  /** A command in RESP. */
  private static String command(String words) {
    return Stream.of(words.split(" "))
        .map(word -> "$" + word.length() + "\r\n" + word + "\r\n")
        .collect(joining("", "*" + words.split(" ").length + "\r\n", ""));
  }

  @Test
  void sendsOneCommandPerWindowAndAcknowledgesAfterTheLastReply() throws IOException {
    Pipeline pipeline = pipeline(Recipe.SORTED_SETS, 1);
    String expected =
        Recipe.SETS.stream()
            .map(set -> command("ZINCRBY " + set + " 1 " + MEMBER))
            .collect(joining());

    pipeline.send(MEMBER, 1, 0, false);

    assertThat(received(expected.length())).isEqualTo(expected);
    assertThat(acknowledged.sum()).isZero();
    sendReplies("$1\r\n2\r\n$1\r\n2\r\n$1\r\n2\r\n$2\r\n17\r\n");
    pipeline.awaitAtMost(0);
    assertThat(acknowledged.sum()).isEqualTo(1);
  }

  @Test
  void passesTheSetsAndTheMemberToTheScript() throws IOException {
    Pipeline pipeline = pipeline(Recipe.SCRIPTED, 1);
    String expected = command("EVALSHA hash 4 " + String.join(" ", Recipe.SETS) + " " + MEMBER);

    pipeline.send(MEMBER, 1, 0, false);

    assertThat(received(expected.length())).isEqualTo(expected);
    sendReplies(":1\r\n");
    pipeline.awaitAtMost(0);
    assertThat(acknowledged.sum()).isEqualTo(1);
  }

  @Test
  void sendBlocksWhileThePipelineIsFull() throws Exception {
    Pipeline pipeline = pipeline(Recipe.SCRIPTED, 1);
    pipeline.send(MEMBER, 1, 0, false);

    CompletableFuture<Void> second =
        CompletableFuture.runAsync(() -> pipeline.send(MEMBER, 1, 0, false));
    assertThat(second).isNotDone();
    sendReplies(":1\r\n");
    second.get();
    assertThat(acknowledged.sum()).isEqualTo(1);
  }

  @Test
  void anErrorIsCountedByItsReasonAndNotAcknowledged() throws IOException {
    Pipeline pipeline = pipeline(Recipe.SCRIPTED, 10);
    pipeline.send(MEMBER, 1, 0, false);

    sendReplies("-OOM command not allowed\r\n");
    pipeline.awaitAtMost(0);

    assertThat(acknowledged.sum()).isZero();
    assertThat(outcomes.errors()).isEqualTo(Map.of("OOM", 1L));
  }

  @Test
  void withReplicasOnlyWaitaofAcknowledges() throws IOException {
    Pipeline pipeline =
        new Pipeline(connection, Recipe.SCRIPTED, "hash", 2, true, outcomes, acknowledged);
    sendReplies(":1\r\n:1\r\n:2\r\n*2\r\n:1\r\n:2\r\n:1\r\n:1\r\n-ERR unknown command\r\n");
    for (int event = 0; event < 3; event++) {
      pipeline.send(MEMBER, 1, 0, false);
    }

    assertThatThrownBy(() -> pipeline.awaitAtMost(0)).hasMessageContaining("Redis 7.2");
    assertThat(acknowledged.sum()).isEqualTo(2);
  }

  @Test
  void failsWhenTheConnectionIsClosed() throws IOException {
    Pipeline pipeline = pipeline(Recipe.SCRIPTED, 10);
    pipeline.send(MEMBER, 1, 0, false);
    redis.close();

    assertThatThrownBy(() -> pipeline.awaitAtMost(0)).isInstanceOf(JedisConnectionException.class);
  }
}
