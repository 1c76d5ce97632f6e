package org.tallyring.cli.security;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.transport.credential.CertificateFiles;
import org.tallyring.transport.file.DurableFiles;

/**
 * Stores the files of a directory in a Kubernetes secret, using the pod's service account. It makes
 * its three API calls directly, because the Kubernetes client would add 20 MB of libraries. Not
 * thread-safe.
 */
public final class KubernetesSecret {

  /** The mount point of a pod's service account. */
  private static final String SERVICE_ACCOUNT_DIR = "/var/run/secrets/kubernetes.io/serviceaccount";

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int OK = 200;
  private static final int CREATED = 201;
  private static final int NOT_FOUND = 404;

  private static final JsonMapper JSON = new JsonMapper();

  private final HttpClient http;
  private final URI secretsUri;
  private final String token;
  private final String name;

  /** The secret as it was last read; null if it did not exist. */
  private @Nullable ObjectNode stored;

  private KubernetesSecret(HttpClient http, URI secretsUri, String token, String name) {
    this.http = http;
    this.secretsUri = secretsUri;
    this.token = token;
    this.name = name;
  }

  /**
   * Refers to a secret in this pod's namespace.
   *
   * @param environment the process's variables, which locate the API server
   * @throws CliException if this is not a pod with a service account
   */
  public static KubernetesSecret ofThisPod(String name, Map<String, String> environment) {
    return of(name, environment, Path.of(SERVICE_ACCOUNT_DIR));
  }

  static KubernetesSecret of(String name, Map<String, String> environment, Path account) {
    String host = environment.get("KUBERNETES_SERVICE_HOST");
    String port = environment.get("KUBERNETES_SERVICE_PORT");
    if (host == null || port == null) {
      throw CliException.usage("--kubernetes-secret", name, "to run in a Kubernetes pod");
    }
    try {
      String address = host.indexOf(':') < 0 ? host : "[" + host + "]";
      String namespace = Files.readString(account.resolve("namespace")).strip();
      return new KubernetesSecret(
          HttpClient.newBuilder()
              .version(HttpClient.Version.HTTP_1_1)
              .connectTimeout(TIMEOUT)
              .sslContext(CertificateFiles.open(null, null, account.resolve("ca.crt")).context())
              .build(),
          URI.create(
              "https://" + address + ":" + port + "/api/v1/namespaces/" + namespace + "/secrets"),
          Files.readString(account.resolve("token")).strip(),
          name);
    } catch (IOException | IllegalArgumentException e) {
      throw CliException.failed("cannot use the pod's service account: " + e, e);
    }
  }

  /**
   * Writes the secret's files to a directory. Only their owner can read them, because they include
   * private keys and tokens. Does nothing if the secret does not exist.
   *
   * @throws IOException if the secret cannot be read or a file cannot be written
   */
  public void readInto(Path directory) throws IOException {
    HttpResponse<String> response = call("GET", URI.create(secretsUri + "/" + name), null);
    if (response.statusCode() == NOT_FOUND) {
      return;
    }
    stored = (ObjectNode) JSON.readTree(require(response, OK).body());
    DurableFiles.createDirectories(directory);
    for (Map.Entry<String, JsonNode> file : stored.path("data").properties()) {
      DurableFiles.write(
          directory.resolve(file.getKey()), file.getValue().binaryValue(), "rw-------");
    }
  }

  /**
   * Stores the files of a directory in the secret, if they differ from what {@link #readInto} read.
   * Creates the secret if that found none.
   *
   * @throws IOException if a file cannot be read, or the secret cannot be written or was modified
   *     concurrently
   */
  public void writeFrom(Path directory) throws IOException {
    ObjectNode data = JSON.createObjectNode();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.sorted().toList()) {
        data.put(file.getFileName().toString(), Files.readAllBytes(file));
      }
    }
    // Round-trips to Base64 strings, as the API returns them, so that the two can be compared.
    ObjectNode written = (ObjectNode) JSON.readTree(JSON.writeValueAsString(data));
    if (stored == null) {
      ObjectNode created = JSON.createObjectNode().put("apiVersion", "v1").put("kind", "Secret");
      created.putObject("metadata").put("name", name);
      created.set("data", written);
      require(call("POST", secretsUri, created), CREATED);
    } else if (!stored.path("data").equals(written)) {
      // Sends the resourceVersion that was read, so that a concurrent change is not overwritten.
      require(
          call("PUT", URI.create(secretsUri + "/" + name), stored.deepCopy().set("data", written)),
          OK);
    }
  }

  private HttpResponse<String> call(String method, URI address, @Nullable JsonNode body)
      throws IOException {
    HttpRequest request =
        HttpRequest.newBuilder(address)
            .timeout(TIMEOUT)
            .header("Authorization", "Bearer " + token)
            .header("Content-Type", "application/json")
            .method(
                method,
                body == null
                    ? BodyPublishers.noBody()
                    : BodyPublishers.ofString(JSON.writeValueAsString(body)))
            .build();
    try {
      return http.send(request, BodyHandlers.ofString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  private HttpResponse<String> require(HttpResponse<String> response, int expected)
      throws IOException {
    if (response.statusCode() != expected) {
      throw new IOException(
          "cannot access secret "
              + name
              + ": Kubernetes returned "
              + response.statusCode()
              + " "
              + response.body());
    }
    return response;
  }
}
