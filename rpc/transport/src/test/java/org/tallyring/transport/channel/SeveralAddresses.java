package org.tallyring.transport.channel;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.StatusOr;
import java.net.SocketAddress;
import java.net.URI;
import java.util.List;

/** Resolves every name of the scheme {@code several} to the given addresses, in their order. */
final class SeveralAddresses extends NameResolverProvider {

  private final List<EquivalentAddressGroup> addresses;

  SeveralAddresses(List<SocketAddress> addresses) {
    this.addresses = addresses.stream().map(EquivalentAddressGroup::new).toList();
  }

  @Override
  public NameResolver newNameResolver(URI target, NameResolver.Args args) {
    return new NameResolver() {
      @Override
      public void start(Listener2 listener) {
        listener.onResult(
            ResolutionResult.newBuilder()
                .setAddressesOrError(StatusOr.fromValue(addresses))
                .build());
      }

      @Override
      public String getServiceAuthority() {
        return "localhost";
      }

      @Override
      public void shutdown() {}
    };
  }

  @Override
  public String getDefaultScheme() {
    return "several";
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  /** Below DNS, which stays the default scheme. */
  @Override
  protected int priority() {
    return 0;
  }
}
