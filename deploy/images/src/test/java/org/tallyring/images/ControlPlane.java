package org.tallyring.images;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * etcd, kube-apiserver and kube-controller-manager on loopback. They validate objects and create
 * pods, but no pod runs.
 */
final class ControlPlane implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** The exit code of a command, and its standard output and error. */
  record Outcome(int exitCode, String output) {}

  private final Path directory;
  private final Deque<Process> servers = new ArrayDeque<>();

  ControlPlane(Path directory) {
    this.directory = directory;
  }

  /** Starts the servers, and waits until pods can be created. */
  void start() throws IOException, GeneralSecurityException {
    int etcdPort;
    int peerPort;
    int apiPort;
    try (ServerSocket etcd = freePort();
        ServerSocket peer = freePort();
        ServerSocket api = freePort()) {
      etcdPort = etcd.getLocalPort();
      peerPort = peer.getLocalPort();
      apiPort = api.getLocalPort();
    }
    writeCredentials(apiPort);
    launch(
        """
        etcd --data-dir etcd --unsafe-no-fsync --listen-peer-urls http://127.0.0.1:%2$d
        --listen-client-urls http://127.0.0.1:%1$d --advertise-client-urls http://127.0.0.1:%1$d
        """
            .formatted(etcdPort, peerPort));
    launch(
        """
        kube-apiserver --etcd-servers http://127.0.0.1:%d --cert-dir certificates
        --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port %d
        --endpoint-reconciler-type none --service-cluster-ip-range 10.0.0.0/24
        --token-auth-file tokens.csv --authorization-mode RBAC
        --service-account-issuer https://127.0.0.1 --service-account-key-file accounts.key
        --service-account-signing-key-file accounts.key
        """
            .formatted(etcdPort, apiPort));
    awaitSuccess("kubectl get --raw /readyz");
    launch(
        """
        kube-controller-manager --kubeconfig kubeconfig --secure-port 0 --leader-elect=false
        --flex-volume-plugin-dir plugins
        --controllers serviceaccount,statefulset,deployment,replicaset,job,garbagecollector
        """);
    awaitSuccess("kubectl get serviceaccount default");
  }

  private static ServerSocket freePort() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  private void writeCredentials(int apiPort) throws IOException, GeneralSecurityException {
    String token = UUID.randomUUID().toString();
    Files.writeString(directory.resolve("tokens.csv"), token + ",admin,admin,system:masters\n");
    byte[] key = KeyPairGenerator.getInstance("RSA").generateKeyPair().getPrivate().getEncoded();
    Files.writeString(
        directory.resolve("accounts.key"),
        "-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----\n"
            .formatted(Base64.getMimeEncoder().encodeToString(key)));
    Files.writeString(
        directory.resolve("kubeconfig"),
        """
        apiVersion: v1
        kind: Config
        current-context: test
        contexts: [{name: test, context: {cluster: test, user: admin}}]
        users: [{name: admin, user: {token: "%s"}}]
        clusters:
          - name: test
            cluster:
              server: https://127.0.0.1:%d
              certificate-authority: certificates/apiserver.crt
        """
            .formatted(token, apiPort));
  }

  /** The clients must never find the configuration of the user's own cluster. */
  private Process start(List<String> command, Path output) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().keySet().retainAll(List.of("PATH"));
    builder.environment().put("HOME", directory.toString());
    builder.environment().put("KUBECONFIG", directory.resolve("kubeconfig").toString());
    return builder.start();
  }

  private static Stream<String> words(String command) {
    return Stream.of(command.strip().split("\\s+"));
  }

  private void launch(String command) throws IOException {
    List<String> words = words(command).toList();
    servers.push(start(words, directory.resolve(words.get(0) + ".log")));
  }

  private void awaitSuccess(String command) {
    await(command + " (logs in " + directory + ")")
        .pollInterval(Duration.ofSeconds(1))
        .atMost(TIMEOUT)
        .failFast("a server ended", () -> !servers.stream().allMatch(Process::isAlive))
        .until(() -> run(command).exitCode() == 0);
  }

  /**
   * Runs a client against these servers.
   *
   * @param command split at whitespace
   * @param arguments appended as they are
   */
  Outcome run(String command, String... arguments) throws IOException, InterruptedException {
    Path output = directory.resolve("client.log");
    Process client = start(Stream.concat(words(command), Stream.of(arguments)).toList(), output);
    if (!client.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      client.destroyForcibly();
      throw new AssertionError(command + " did not end within " + TIMEOUT);
    }
    return new Outcome(client.exitValue(), Files.readString(output));
  }

  @Override
  public void close() {
    servers.forEach(server -> server.destroyForcibly().onExit().join());
  }
}
