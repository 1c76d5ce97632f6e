package org.tallyring.shardserver.alert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.shardserver.alert.WebhookSender.DeliveryException;

class HttpSenderTest {

  private static final WebhookMessage MESSAGE =
      new WebhookMessage("main-3-17", "{\"type\":\"x\"}".getBytes(StandardCharsets.UTF_8));

  /** The status with which the receiver announces a body and never sends it. */
  private static final int STALLS = 200;

  private final AtomicInteger status = new AtomicInteger(204);
  private final List<Map<String, List<String>>> received = new CopyOnWriteArrayList<>();
  private final HttpSender sender =
      new HttpSender(() -> Instant.ofEpochSecond(1_700_000_000), "test");
  private HttpServer receiver;
  private Webhook webhook;
  private WebhookSecret secret;

  @BeforeEach
  void start() throws IOException {
    receiver = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          received.add(Map.copyOf(exchange.getRequestHeaders()));
          exchange.getResponseHeaders().set("location", "/elsewhere");
          exchange.getResponseHeaders().set("retry-after", "120");
          if (status.get() == STALLS) {
            exchange.sendResponseHeaders(STALLS, 10);
            exchange.getResponseBody().flush();
            return;
          }
          exchange.sendResponseHeaders(status.get(), -1);
          exchange.close();
        });
    receiver.start();
    webhook =
        Webhook.newBuilder()
            .setUrl("http://127.0.0.1:" + receiver.getAddress().getPort() + "/alerts")
            .build();
    secret = WebhookSecret.of(ByteString.copyFromUtf8("key"), 7, webhook);
  }

  @AfterEach
  void stop() {
    receiver.stop(0);
    sender.close();
  }

  private CompletableFuture<Void> send(Webhook to) {
    return sender.send(new WebhookTarget("shop", 7, to, ByteString.copyFromUtf8("key")), MESSAGE);
  }

  @Test
  void completesWhenTheResponseBodyStalls() {
    status.set(STALLS);

    assertThat(send(webhook)).succeedsWithin(Duration.ofSeconds(30));
  }

  @Test
  void aRejectionCarriesRetryAfter() {
    status.set(429);

    assertThatThrownBy(() -> send(webhook).join())
        .cause()
        .isInstanceOfSatisfying(
            DeliveryException.class, rejection -> assertThat(rejection.retryAfter()).hasMinutes(2));
  }

  @Test
  void thePreviousSecretSignsUntilTheOverlapEnds() {
    Webhook rotated = webhook.toBuilder().setSecretNumber(1).build();
    String previous = secret.sign("main-3-17", 1_700_000_000, MESSAGE.body());
    String current =
        WebhookSecret.of(ByteString.copyFromUtf8("key"), 7, rotated)
            .sign("main-3-17", 1_700_000_000, MESSAGE.body());

    send(rotated.toBuilder().setPreviousSecretUntilMillis(1_700_000_000_001L).build()).join();
    send(rotated.toBuilder().setPreviousSecretUntilMillis(1_700_000_000_000L).build()).join();

    assertThat(received)
        .extracting(headers -> headers.get("Webhook-signature"))
        .containsExactly(List.of(current + " " + previous), List.of(current));
  }

  @Test
  void aMessageCarriesItsIdItsTimeAndItsSignature() {
    send(webhook).join();

    assertThat(received).hasSize(1);
    assertThat(received.get(0))
        .containsEntry("Webhook-id", List.of("main-3-17"))
        .containsEntry("Webhook-timestamp", List.of("1700000000"))
        .containsEntry(
            "Webhook-signature", List.of(secret.sign("main-3-17", 1_700_000_000, MESSAGE.body())));
  }

  @ParameterizedTest
  @CsvSource({"500, status 500", "302, status 302", "410, status 410"})
  void failsOnNon2xxStatusWithoutFollowingRedirects(int responseStatus, String reason) {
    status.set(responseStatus);
    assertThatThrownBy(() -> send(webhook).join()).hasMessageContaining(reason);
    assertThat(received).hasSize(1);
  }

  @Test
  void reportsAConnectionFailure() {
    receiver.stop(0);
    assertThatThrownBy(() -> send(webhook).join()).hasMessageContaining("cannot connect");
  }

  /** These addresses are only classified; no connection is made. */
  @ParameterizedTest
  @CsvSource({
    "127.0.0.1, true",
    "10.1.2.3, true",
    "::1, true",
    "169.254.0.1, false",
    "fe80::1, false",
    "0.0.0.0, false",
    "224.0.0.1, false",
  })
  void blocksLinkLocalWildcardAndMulticastTargets(String address, boolean allowed)
      throws IOException {
    assertThat(HttpSender.isAllowedTarget(InetAddress.getByName(address))).isEqualTo(allowed);
  }
}
