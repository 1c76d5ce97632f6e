package org.tallyring.shardserver.alert;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.Webhook;

/**
 * Sends messages over HTTP, signed, with the headers of Standard Webhooks. Redirects are not
 * followed: whoever moves a receiver changes the webhook.
 */
final class HttpSender implements WebhookSender, AutoCloseable {

  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(15);

  private final InstantSource clock;
  private final ExecutorService threads;
  private final HttpClient http;

  HttpSender(InstantSource clock, String name) {
    this.clock = clock;
    this.threads =
        Executors.newCachedThreadPool(
            task -> {
              Thread thread = new Thread(task, name);
              thread.setDaemon(true);
              return thread;
            });
    this.http =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(CONNECT_LIMIT)
            .followRedirects(HttpClient.Redirect.NEVER)
            .executor(threads)
            .build();
  }

  @Override
  public CompletableFuture<Void> send(
      Webhook webhook, WebhookSecret secret, WebhookMessage message) {
    URI address = URI.create(webhook.getUrl());
    return CompletableFuture.runAsync(() -> requireReceiver(address), threads)
        .thenCompose(
            allowed ->
                http.sendAsync(
                    request(address, secret, message), HttpResponse.BodyHandlers.discarding()))
        .handle(
            (response, failure) -> {
              if (failure != null) {
                throw new NotTakenException(reason(Errors.unwrap(failure)));
              }
              if (response.statusCode() < 200 || response.statusCode() > 299) {
                throw new NotTakenException("status " + response.statusCode());
              }
              return null;
            });
  }

  private HttpRequest request(URI address, WebhookSecret secret, WebhookMessage message) {
    long now = clock.instant().getEpochSecond();
    return HttpRequest.newBuilder(address)
        .timeout(ANSWER_LIMIT)
        .header("content-type", "application/json")
        .header("user-agent", "tallyring")
        .header("webhook-id", message.id())
        .header("webhook-timestamp", Long.toString(now))
        .header("webhook-signature", secret.sign(message.id(), now, message.body()))
        .POST(HttpRequest.BodyPublishers.ofByteArray(message.body()))
        .build();
  }

  /**
   * Whether a receiver of alerts can have an address. At link-local ones a machine's provider tells
   * secrets to whoever asks from that machine.
   */
  static boolean isReceivers(InetAddress address) {
    return !(address.isLinkLocalAddress()
        || address.isAnyLocalAddress()
        || address.isMulticastAddress());
  }

  private static void requireReceiver(URI address) {
    try {
      for (InetAddress each : InetAddress.getAllByName(address.getHost())) {
        if (!isReceivers(each)) {
          throw new NotTakenException(
              "address " + each.getHostAddress() + " (expected: that of a receiver)");
        }
      }
    } catch (IOException unknown) {
      throw new NotTakenException("host " + address.getHost() + " is not known");
    }
  }

  private static String reason(Throwable failure) {
    if (failure instanceof NotTakenException known) {
      return String.valueOf(known.getMessage());
    }
    if (failure instanceof HttpTimeoutException) {
      return "no answer in time";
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
