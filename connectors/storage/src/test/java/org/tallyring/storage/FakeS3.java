package org.tallyring.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;

/** One bucket on loopback, with the documented behavior of S3 that the tests' real server lacks. */
final class FakeS3 implements AutoCloseable {

  record Rejection(int status, String code, String message) {}

  /** The responses to the next writes, except those of locks. After a 500, the object is stored. */
  final Queue<Rejection> rejections = new ConcurrentLinkedQueue<>();

  /** By key: a storage class, or ARCHIVE_ACCESS for that tier of Intelligent-Tiering. */
  final Map<String, String> classes = new ConcurrentHashMap<>();

  volatile boolean hasObjectLock;
  volatile String lastAuthorization = "";

  /** The key that the endpoint /role issues. The bucket rejects the role's earlier keys. */
  volatile String roleKey = "role-1";

  private final Map<String, byte[]> objects = new ConcurrentHashMap<>();
  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

  FakeS3() throws IOException {
    server.createContext("/bucket", this::serve);
    server.createContext("/role", this::issueKey);
    server.start();
  }

  String endpoint() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  private void issueKey(HttpExchange exchange) throws IOException {
    reply(
        exchange,
        200,
        """
        {"AccessKeyId":"%s","SecretAccessKey":"hidden","Token":"hidden","Expiration":"%s"}
        """
            .formatted(roleKey, Instant.now().plus(Duration.ofHours(6))));
  }

  private void serve(HttpExchange exchange) throws IOException {
    lastAuthorization = String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"));
    if (lastAuthorization.contains("=role-") && !lastAuthorization.contains("=" + roleKey + "/")) {
      reply(exchange, 400, "<Error><Code>ExpiredToken</Code><Message>Expired.</Message></Error>");
      return;
    }
    String key = exchange.getRequestURI().getPath().replaceFirst("/bucket/?", "");
    switch (exchange.getRequestMethod()) {
      case "PUT" -> put(exchange, key);
      case "DELETE" -> {
        objects.remove(key);
        reply(exchange, 204, "");
      }
      case "HEAD" -> {
        if ("ARCHIVE_ACCESS".equals(classes.get(key))) {
          exchange.getResponseHeaders().set("x-amz-archive-status", "ARCHIVE_ACCESS");
        }
        reply(exchange, 200, "");
      }
      default ->
          reply(
              exchange,
              200,
              key.isEmpty()
                  ? list(exchange.getRequestURI().getQuery().replaceFirst(".*prefix=?", ""))
                  : new String(objects.get(key), UTF_8));
    }
  }

  private void put(HttpExchange exchange, String key) throws IOException {
    byte[] content = exchange.getRequestBody().readAllBytes();
    Rejection rejection = key.startsWith("_locks/") ? null : rejections.poll();
    if (hasObjectLock && !exchange.getRequestHeaders().containsKey("Content-MD5")) {
      rejection = new Rejection(400, "InvalidRequest", "Content-MD5 is required");
    } else if (exchange.getRequestHeaders().containsKey("If-None-Match")
        && objects.containsKey(key)) {
      rejection = new Rejection(412, "PreconditionFailed", "A precondition did not hold");
    } else if (rejection == null || rejection.status() == 500) {
      objects.put(key, content);
    }
    if (rejection == null) {
      reply(exchange, 200, "");
    } else {
      reply(
          exchange,
          rejection.status(),
          "<Error><Code>%s</Code><Message>%s</Message></Error>"
              .formatted(rejection.code(), rejection.message()));
    }
  }

  private String list(String prefix) {
    return objects.keySet().stream()
        .filter(key -> key.startsWith(prefix))
        .map(key ->
            "<Contents><Key>%s</Key><Size>1</Size><LastModified>2020-01-01T00:00:00Z</LastModified><StorageClass>%s</StorageClass></Contents>"
                .formatted(
                    key,
                    classes
                        .getOrDefault(key, "STANDARD")
                        .replace("ARCHIVE_ACCESS", "INTELLIGENT_TIERING")))
        .collect(Collectors.joining("", "<ListBucketResult>", "</ListBucketResult>"));
  }

  private static void reply(HttpExchange exchange, int status, String body) throws IOException {
    try (exchange) {
      exchange.getResponseHeaders().set("x-amz-bucket-region", "eu-north-1");
      exchange.sendResponseHeaders(status, body.isEmpty() ? -1 : body.length());
      if (!body.isEmpty()) {
        exchange.getResponseBody().write(body.getBytes(UTF_8));
      }
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
