package org.tallyring.shardserver.journal.transport;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import org.apache.bookkeeper.conf.AbstractConfiguration;
import org.apache.bookkeeper.tls.SecurityException;
import org.apache.bookkeeper.tls.TLSContextFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.rpc.certificate.CertificateAuthority;

/**
 * Verifies a bookie by its IP address if the cluster is set up by address.
 *
 * <p>On Netty's NIO transport, which ARM and macOS use, BookKeeper replaces a bookie's address with
 * its reverse DNS name, and does not pass on which of them was configured. The servers share one
 * certificate that lists the configured hosts, so this process's own certificate decides.
 */
public final class BookieTlsFactory extends TLSContextFactory {

  private static final Logger log = LoggerFactory.getLogger(BookieTlsFactory.class);

  /** Null in a bookie's server, which connects to no host. */
  private volatile @Nullable Path certificate;

  /** Called by BookKeeper through reflection. */
  public BookieTlsFactory() {}

  @Override
  @SuppressWarnings("rawtypes") // BookKeeper's signature.
  public synchronized void init(
      NodeType type, AbstractConfiguration configuration, ByteBufAllocator allocator)
      throws SecurityException {
    // A client calls this for each connection, on the threads that recover ranges. Building a
    // context is slow, and the first one reloads changed files.
    if (certificate != null) {
      return;
    }
    super.init(type, configuration, allocator);
    if (type == NodeType.Client) {
      certificate = Path.of(configuration.getString(BookieTls.CERTIFICATE_KEY));
    }
  }

  @Override
  public SslHandler newTLSHandler(@Nullable String host, int port) {
    Path own = certificate;
    return super.newTLSHandler(
        host == null || own == null ? host : configuredHost(host, own), port);
  }

  private static String configuredHost(String host, Path certificate) {
    try {
      List<String> listed = CertificateAuthority.hostsOf(certificate);
      if (listed.stream().noneMatch(host::equalsIgnoreCase)) {
        // The JVM has just resolved this name, and returns it from its cache.
        for (InetAddress address : InetAddress.getAllByName(host)) {
          if (listed.contains(address.getHostAddress())) {
            return address.getHostAddress();
          }
        }
      }
    } catch (IOException e) {
      log.debug("Verifying the bookie {} by its name", host, e);
    }
    return host;
  }
}
