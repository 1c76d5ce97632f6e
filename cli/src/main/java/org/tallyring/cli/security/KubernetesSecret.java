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
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.credential.CertificateFiles;

/**
 * A secret of Kubernetes in which the files of a directory are kept. It is reached as the service
 * account of the pod that this process is in. Of all that Kubernetes can be asked this needs three
 * calls, for which its client would bring 20 MB of libraries. Not thread-safe.
 */
public final class KubernetesSecret {

  /** Where a pod finds its service account. */
  private static final String ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int OK = 200;
  private static final int CREATED = 201;
  private static final int NOT_FOUND = 404;

  private static final JsonMapper JSON = new JsonMapper();

  private final HttpClient http;
  private final URI all;
  private final String token;
  private final String name;

  /** As it was read; null if there is none. */
  private @Nullable ObjectNode stored;

  private KubernetesSecret(HttpClient http, URI all, String token, String name) {
    this.http = http;
    this.all = all;
    this.token = token;
    this.name = name;
  }

  /**
   * One in the namespace of the pod.
   *
   * @param environment the variables of the process, which say where Kubernetes answers
   * @throws CliException if this is no pod with a service account
   */
  public static KubernetesSecret ofThisPod(String name, Map<String, String> environment) {
    return of(name, environment, Path.of(ACCOUNT));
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
   * Writes the files that are in it to a directory; none if there is no such secret.
   *
   * @throws IOException if it cannot be read or they cannot be written
   */
  public void readInto(Path directory) throws IOException {
    HttpResponse<String> answer = call("GET", URI.create(all + "/" + name), null);
    if (answer.statusCode() == NOT_FOUND) {
      return;
    }
    stored = (ObjectNode) JSON.readTree(require(answer, OK).body());
    Files.createDirectories(directory);
    for (Map.Entry<String, JsonNode> file : stored.path("data").properties()) {
      Files.write(directory.resolve(file.getKey()), file.getValue().binaryValue());
    }
  }

  /**
   * Puts the files of a directory into it, if they are others than it has. It is made if there was
   * none when it was read.
   *
   * @throws IOException if they cannot be read, or it cannot be written or was changed meanwhile
   */
  public void writeFrom(Path directory) throws IOException {
    ObjectNode data = JSON.createObjectNode();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.sorted().toList()) {
        data.put(file.getFileName().toString(), Files.readAllBytes(file));
      }
    }
    // As it comes back, so that both can be compared.
    ObjectNode written = (ObjectNode) JSON.readTree(JSON.writeValueAsString(data));
    if (stored == null) {
      ObjectNode made = JSON.createObjectNode().put("apiVersion", "v1").put("kind", "Secret");
      made.putObject("metadata").put("name", name);
      made.set("data", written);
      require(call("POST", all, made), CREATED);
    } else if (!stored.path("data").equals(written)) {
      // With the version that was read, so that what somebody changed since is not lost.
      require(
          call("PUT", URI.create(all + "/" + name), stored.deepCopy().set("data", written)), OK);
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

  private HttpResponse<String> require(HttpResponse<String> answer, int expected)
      throws IOException {
    if (answer.statusCode() != expected) {
      throw new IOException(
          "cannot access secret "
              + name
              + ": Kubernetes returned "
              + answer.statusCode()
              + " "
              + answer.body());
    }
    return answer;
  }
}
