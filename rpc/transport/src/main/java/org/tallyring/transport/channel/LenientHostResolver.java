package org.tallyring.transport.channel;

import static java.util.Objects.requireNonNull;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the host names that {@link URI} cannot parse, and that gRPC's own resolver therefore
 * rejects, such as Docker Compose's {@code shop_tally_1}. Confined to its channel's synchronization
 * context, apart from the lookup.
 */
final class LenientHostResolver extends NameResolver {

  private static final String SCHEME = "tallyring-dns";
  private static final Pattern ADDRESS = Pattern.compile("(?:dns:///)?([\\w.-]+:\\d{1,5})");

  private final String host;
  private final int port;
  private final Args args;
  private @Nullable Listener2 listener;
  private boolean resolving;

  private LenientHostResolver(String address, Args args) {
    int colon = address.indexOf(':');
    host = address.substring(0, colon);
    port = Integer.parseInt(address.substring(colon + 1));
    this.args = args;
  }

  /** Returns the gRPC target for an address: the address itself, unless it needs this resolver. */
  static String target(String address) {
    Matcher plain = ADDRESS.matcher(address);
    return plain.matches() && URI.create("//" + plain.group(1)).getHost() == null
        ? Provider.REGISTERED.getDefaultScheme() + ":///" + plain.group(1)
        : address;
  }

  @Override
  public String getServiceAuthority() {
    return host + ":" + port;
  }

  @Override
  public void start(Listener2 listener) {
    this.listener = listener;
    refresh();
  }

  @Override
  public void refresh() {
    if (!resolving) {
      resolving = true;
      requireNonNull(args.getOffloadExecutor())
          .execute(() -> {
            ResolutionResult result =
                ResolutionResult.newBuilder().setAddressesOrError(lookUp()).build();
            args.getSynchronizationContext().execute(() -> deliver(result));
          });
    }
  }

  private StatusOr<List<EquivalentAddressGroup>> lookUp() {
    try {
      return StatusOr.fromValue(
          Arrays.stream(InetAddress.getAllByName(host))
              .map(each -> new EquivalentAddressGroup(new InetSocketAddress(each, port)))
              .toList());
    } catch (UnknownHostException unknown) {
      return StatusOr.fromStatus(
          Status.UNAVAILABLE.withDescription("Unable to resolve host " + host).withCause(unknown));
    }
  }

  private void deliver(ResolutionResult result) {
    resolving = false;
    if (listener != null) {
      var _ = listener.onResult2(result);
    }
  }

  @Override
  public void shutdown() {
    listener = null;
  }

  /** Registered on first use, so that other applications' channels see no change. */
  private static final class Provider extends NameResolverProvider {

    static final Provider REGISTERED = new Provider();

    static {
      NameResolverRegistry.getDefaultRegistry().register(REGISTERED);
    }

    @Override
    public @Nullable NameResolver newNameResolver(URI target, Args args) {
      return SCHEME.equals(target.getScheme())
          ? new LenientHostResolver(target.getPath().substring(1), args)
          : null;
    }

    @Override
    public String getDefaultScheme() {
      return SCHEME;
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
}
