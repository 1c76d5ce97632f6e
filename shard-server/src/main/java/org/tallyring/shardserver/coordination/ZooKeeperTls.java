package org.tallyring.shardserver.coordination;

import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.credential.CertificateFiles;

/**
 * With what ZooKeeper encrypts in this process. ZooKeeper finds it by properties of the process: so
 * the clients that BookKeeper has inside it encrypt as ours do. It asks anew for each connection of
 * a client, and once for those between servers; new files are used by both without a restart.
 */
public final class ZooKeeperTls implements Supplier<SSLContext> {

  private static volatile @Nullable CertificateFiles shown;

  /** For ZooKeeper alone. */
  public ZooKeeperTls() {}

  /** Gives ZooKeeper what to show and whom to trust, for servers that encrypt. */
  public static void use(CertificateFiles certificates) {
    shown = certificates;
    String supplier = ZooKeeperTls.class.getName();
    System.setProperty("zookeeper.ssl.context.supplier.class", supplier);
    System.setProperty("zookeeper.ssl.quorum.context.supplier.class", supplier);
    // Who is connected to sees an address, and a certificate may have names alone. Who connects
    // compares the name, as clients do.
    System.setProperty("zookeeper.ssl.quorum.clientHostnameVerification", "false");
  }

  /** Has all clients of the process that connect from now on encrypt, too. */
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

  @Override
  public SSLContext get() {
    CertificateFiles certificates = shown;
    if (certificates == null) {
      throw new IllegalStateException(
          "TLS certificates must be configured before connecting to ZooKeeper");
    }
    SSLContext context = certificates.context();
    // Who connects again would go on with the certificate of before, for a day by default.
    context.getClientSessionContext().setSessionTimeout(1);
    context.getServerSessionContext().setSessionTimeout(1);
    return context;
  }
}
