package org.tallyring.systemtests.driver;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** Serves the two routes of the Schema Registry API that a consumer needs. Starts unavailable. */
public final class SchemaRegistryStub implements AutoCloseable {
  private final HttpServer server;
  private final AtomicInteger failures = new AtomicInteger();
  private volatile boolean available;

  /** Serves the versions of one subject, with ids from 1. */
  public SchemaRegistryStub(String subject, List<String> schemas) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    for (int id = 1; id <= schemas.size(); id++) {
      serve("/schemas/ids/" + id, schemas.get(id - 1));
    }
    serve("/subjects/" + subject + "/versions/latest", schemas.get(schemas.size() - 1));
    server.start();
  }

  private void serve(String path, String schema) throws IOException {
    byte[] body = new ObjectMapper().writeValueAsBytes(Map.of("schema", schema));
    server.createContext(
        path,
        exchange -> {
          try (exchange) {
            if (available) {
              exchange.sendResponseHeaders(200, body.length);
              exchange.getResponseBody().write(body);
            } else {
              failures.incrementAndGet();
              exchange.sendResponseHeaders(503, -1);
            }
          }
        });
  }

  public String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** The number of requests that got a 503. */
  public int failures() {
    return failures.get();
  }

  public void recover() {
    available = true;
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
