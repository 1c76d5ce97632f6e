package org.tallyring.systemtests.driver;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * A webhook receiver that verifies signatures and deduplicates messages by id. It can simulate
 * errors and outages.
 */
public final class AlertReceiver implements AutoCloseable {

  private static final String SECRET_PREFIX = "whsec_";

  private final Map<String, String> keys = new ConcurrentHashMap<>();
  private final Set<String> clusters = ConcurrentHashMap.newKeySet();
  private final List<String> violations = new CopyOnWriteArrayList<>();
  private final AtomicInteger failures = new AtomicInteger();
  private final AtomicLong retryAfterSeconds = new AtomicLong();
  private final ObjectMapper json = new ObjectMapper();
  private volatile byte[] secret = new byte[1];
  private int port;
  private @Nullable HttpServer server;

  /** Starts listening on a free port. */
  public AlertReceiver() {
    start();
  }

  public String url() {
    return "http://127.0.0.1:" + port + "/alerts";
  }

  /** Sets the signing secret that was returned when the webhook was created. */
  public void expectSecret(String text) {
    secret = Base64.getDecoder().decode(text.substring(SECRET_PREFIX.length()));
  }

  /** Responds with 500 to the next {@code messages} messages. */
  public void failNext(int messages) {
    failures.set(messages);
  }

  /** Responds with 429 and this Retry-After to the next message. */
  public void limitNext(Duration retryAfter) {
    retryAfterSeconds.set(retryAfter.toSeconds());
  }

  public int failuresLeft() {
    return Math.max(0, failures.get());
  }

  /** The keys of the received alerts, by message id. For a total, its rule and the message type. */
  public Map<String, String> keys() {
    return Map.copyOf(keys);
  }

  /** The name and id of each cluster that has sent a message. */
  public Set<String> clusters() {
    return Set.copyOf(clusters);
  }

  /** Describes bad signatures, and ids that were reused for another key. */
  public List<String> violations() {
    return List.copyOf(violations);
  }

  /** Stops listening. */
  public void stop() {
    if (server != null) {
      server.stop(0);
      server = null;
    }
  }

  /** Starts listening, on the previous port if there was one. */
  public void start() {
    try {
      HttpServer started =
          HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
      port = started.getAddress().getPort();
      started.createContext("/alerts", this::handle);
      started.start();
      server = started;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      long pause = retryAfterSeconds.getAndSet(0);
      if (pause > 0) {
        exchange.getResponseHeaders().set("retry-after", Long.toString(pause));
        exchange.sendResponseHeaders(429, -1);
        return;
      }
      if (failures.getAndDecrement() > 0) {
        exchange.sendResponseHeaders(500, -1);
        return;
      }
      String id = exchange.getRequestHeaders().getFirst("webhook-id");
      String time = exchange.getRequestHeaders().getFirst("webhook-timestamp");
      if (!sign(id + "." + time + ".", body)
          .equals(exchange.getRequestHeaders().getFirst("webhook-signature"))) {
        violations.add(id + ": wrong signature");
      }
      JsonNode message = json.readTree(body);
      clusters.add(message.path("cluster").asText() + " " + message.path("cluster_id").asText());
      JsonNode data = message.path("data");
      String key =
          data.has("key")
              ? data.get("key").textValue()
              : data.path("rule").textValue() + " " + message.path("type").textValue();
      String before = keys.put(id, key);
      if (before != null && !before.equals(key)) {
        violations.add(id + ": another message than before");
      }
      exchange.sendResponseHeaders(204, -1);
    }
  }

  private String sign(String head, byte[] body) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(secret, "HmacSHA256"));
      mac.update(head.getBytes(StandardCharsets.UTF_8));
      return "v1," + Base64.getEncoder().encodeToString(mac.doFinal(body));
    } catch (GeneralSecurityException impossible) {
      throw new AssertionError(impossible);
    }
  }

  @Override
  public void close() {
    stop();
  }
}
