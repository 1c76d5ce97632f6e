package org.tallyring.shardserver.alert;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.ResponseInfo;
import java.net.http.HttpTimeoutException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.tallyring.proto.error.Errors;
import org.tallyring.rpc.call.Blocking;

/**
 * Sends signed messages over HTTP with the Standard Webhooks headers. Redirects are not followed:
 * if a receiver moves, the webhook must be updated.
 */
final class HttpSender implements WebhookSender, AutoCloseable {

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration BODY_TIMEOUT = Duration.ofSeconds(1);

  private static final int GONE = 410;

  private final InstantSource clock;
  private final ExecutorService threads;
  private final HttpClient http;

  HttpSender(InstantSource clock, String name) {
    this.clock = clock;
    this.threads =
        Executors.newCachedThreadPool(
            new ThreadFactoryBuilder().setNameFormat(name).setDaemon(true).build());
    this.http =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(CONNECT_TIMEOUT)
            .followRedirects(HttpClient.Redirect.NEVER)
            .executor(threads)
            .build();
  }

  @Override
  public CompletableFuture<Void> send(WebhookTarget target, WebhookMessage message) {
    URI address = URI.create(target.webhook().getUrl());
    return CompletableFuture.runAsync(() -> deliver(address, target, message), Blocking.THREADS);
  }

  private void deliver(URI address, WebhookTarget target, WebhookMessage message) {
    ResponseInfo response;
    try {
      // A name lookup would hold a carrier thread, and so delay all cold calls.
      await(CompletableFuture.runAsync(() -> requireAllowedTarget(address), threads));
      response = exchange(request(address, target, message));
    } catch (RuntimeException failure) {
      throw new DeliveryException(reason(Errors.unwrap(failure)));
    }
    if (response.statusCode() == GONE) {
      throw new DeliveryException(
          "status 410: delivery is suspended until the webhook is set again", Duration.ZERO, true);
    }
    if (response.statusCode() < 200 || response.statusCode() > 299) {
      throw new DeliveryException("status " + response.statusCode(), retryAfter(response), false);
    }
  }

  /**
   * Returns the status and headers. The request timeout covers only those, so the body has its own.
   * The body is read only so that the connection can be reused.
   */
  private ResponseInfo exchange(HttpRequest request) {
    CompletableFuture<ResponseInfo> head = new CompletableFuture<>();
    CompletableFuture<?> fullResponse =
        http.sendAsync(
            request,
            info -> {
              head.complete(info);
              return HttpResponse.BodySubscribers.discarding();
            });
    Blocking.awaitAny(List.of(head, fullResponse));
    if (!head.isDone()) {
      // The exchange has failed before the headers.
      await(fullResponse);
    }
    if (!Blocking.isDoneWithin(fullResponse, BODY_TIMEOUT)) {
      fullResponse.cancel(true);
    }
    return head.resultNow();
  }

  private Duration retryAfter(ResponseInfo response) {
    String value = response.headers().firstValue("retry-after").orElse("0").strip();
    try {
      return value.matches("[0-9]{1,9}")
          ? Duration.ofSeconds(Long.parseLong(value))
          : Duration.between(
              clock.instant(),
              ZonedDateTime.parse(value, DateTimeFormatter.RFC_1123_DATE_TIME).toInstant());
    } catch (DateTimeException malformed) {
      return Duration.ZERO;
    }
  }

  private HttpRequest request(URI address, WebhookTarget target, WebhookMessage message) {
    Instant now = clock.instant();
    return HttpRequest.newBuilder(address)
        .timeout(RESPONSE_TIMEOUT)
        .header("content-type", "application/json")
        .header("user-agent", "tallyring")
        .header("webhook-id", message.id())
        .header("webhook-timestamp", Long.toString(now.getEpochSecond()))
        .header("webhook-signature", target.signatures(message, now))
        .POST(HttpRequest.BodyPublishers.ofByteArray(message.body()))
        .build();
  }

  /**
   * Whether an address is allowed as a webhook target. Link-local addresses are blocked to prevent
   * SSRF: cloud metadata services hand out credentials there.
   */
  static boolean isAllowedTarget(InetAddress address) {
    return !(address.isLinkLocalAddress()
        || address.isAnyLocalAddress()
        || address.isMulticastAddress());
  }

  private static void requireAllowedTarget(URI address) {
    try {
      for (InetAddress each : InetAddress.getAllByName(address.getHost())) {
        if (!isAllowedTarget(each)) {
          throw new DeliveryException(
              "address " + each.getHostAddress() + " is not allowed as a webhook target");
        }
      }
    } catch (IOException unknown) {
      throw new DeliveryException("host " + address.getHost() + " cannot be resolved");
    }
  }

  private static String reason(Throwable failure) {
    if (failure instanceof DeliveryException known) {
      return String.valueOf(known.getMessage());
    }
    if (failure instanceof HttpTimeoutException) {
      return "request timed out";
    }
    return failure instanceof ConnectException
        ? "cannot connect"
        : failure.getClass().getSimpleName() + " " + failure.getMessage();
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
