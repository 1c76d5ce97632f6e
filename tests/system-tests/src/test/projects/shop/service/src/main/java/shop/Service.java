package shop;

import java.nio.file.Path;

/**
 * Counts 100 clicks, and prints their count and the reason of a failed read. The system properties
 * {@code api}, {@code server}, {@code namespace} and {@code key} say how and where.
 */
public final class Service {

  public static void main(String[] arguments) throws Exception {
    String musl = System.getProperty("musl");
    if (musl != null) {
      Musl.imitate(Path.of(musl));
    }
    String server = System.getProperty("server");
    String namespace = System.getProperty("namespace");
    String key = System.getProperty("key");
    if (System.getProperty("api").equals("stubs")) {
      StubClicks.run(server, namespace, key);
    } else {
      ClientClicks.run(server, namespace, key);
    }
    if (System.getProperty("tls") != null) {
      System.out.println("native TLS: " + Musl.isMapped("tcnative"));
    }
  }
}
