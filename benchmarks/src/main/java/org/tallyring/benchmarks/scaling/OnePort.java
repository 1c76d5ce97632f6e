package org.tallyring.benchmarks.scaling;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.SocketAddress;
import java.net.URI;
import java.util.List;

/** Lets this JVM's gRPC channels reach one port. The others get a proxy that never responds. */
final class OnePort extends ProxySelector {

  private final int port;
  private final ServerSocket blackHole = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());

  OnePort(int port) throws IOException {
    this.port = port;
  }

  @Override
  public List<Proxy> select(URI uri) {
    return List.of(
        uri.getPort() == port
            ? Proxy.NO_PROXY
            : new Proxy(Proxy.Type.HTTP, blackHole.getLocalSocketAddress()));
  }

  @Override
  public void connectFailed(URI uri, SocketAddress address, IOException failure) {
    // The caller also gets the exception.
  }
}
