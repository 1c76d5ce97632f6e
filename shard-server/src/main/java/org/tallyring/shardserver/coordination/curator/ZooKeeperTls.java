package org.tallyring.shardserver.coordination.curator;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.tallyring.transport.credential.CertificateFiles;

/**
 * Supplies the TLS context for ZooKeeper clients and servers in this process. It is registered
 * through system properties, so it also applies to the clients inside BookKeeper. ZooKeeper
 * requests a context for each client connection, and once for quorum connections; both pick up new
 * certificate files without a restart.
 */
public final class ZooKeeperTls implements Supplier<SSLContext> {

  private static volatile @Nullable CertificateFiles configured;

  /** Called by ZooKeeper through reflection. */
  public ZooKeeperTls() {}

  /** Sets the certificate and trusted CAs for ZooKeeper servers that use TLS. */
  public static void use(CertificateFiles certificates) {
    configured = certificates;
    String supplier = ZooKeeperTls.class.getName();
    System.setProperty("zookeeper.ssl.context.supplier.class", supplier);
    System.setProperty("zookeeper.ssl.quorum.context.supplier.class", supplier);
    // The accepting peer sees only an IP address, and a certificate may list only host names. The
    // connecting peer still verifies the host name, as clients do.
    System.setProperty("zookeeper.ssl.quorum.clientHostnameVerification", "false");
  }

  /** Also enables TLS for all ZooKeeper clients of this process that connect from now on. */
  public static void useInClients(CertificateFiles certificates) {
    use(certificates);
    System.setProperty("zookeeper.client.secure", "true");
    System.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
    // To name the server's SASL principal, the client looks up the reverse name of an IP address,
    // even without a SASL login. It then verifies the certificate against that name instead of the
    // configured address. Tallyring logs in with the digest scheme, which needs no SASL.
    if (System.getProperty("java.security.auth.login.config") == null) {
      System.getProperties().putIfAbsent("zookeeper.sasl.client", "false");
    }
  }

  /** Layers TLS over a connected socket if the clients use it. Closing that socket closes both. */
  static Socket secureIfEnabled(Socket socket, InetSocketAddress server) throws IOException {
    CertificateFiles certificates = configured;
    return certificates == null || !Boolean.getBoolean("zookeeper.client.secure")
        ? socket
        : certificates
            .context()
            .getSocketFactory()
            .createSocket(socket, server.getHostString(), server.getPort(), false);
  }

  @Override
  public SSLContext get() {
    CertificateFiles certificates = configured;
    if (certificates == null) {
      throw new IllegalStateException(
          "TLS certificates must be configured before connecting to ZooKeeper");
    }
    SSLContext context = certificates.context();
    // Otherwise a reconnect would resume the TLS session with the old certificate, for a day by
    // default.
    context.getClientSessionContext().setSessionTimeout(1);
    context.getServerSessionContext().setSessionTimeout(1);
    return context;
  }
}
