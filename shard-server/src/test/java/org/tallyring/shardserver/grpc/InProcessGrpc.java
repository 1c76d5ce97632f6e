package org.tallyring.shardserver.grpc;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.testkit.Waits;

/**
 * Manages in-process servers and channels for one test, and shuts them down in reverse order. One
 * that does not terminate fails the test.
 *
 * <p>Calls use a direct executor, so the synchronous part of a handler has run when the send
 * returns.
 */
public final class InProcessGrpc implements AfterEachCallback {

  private static final long TERMINATION_SECONDS = Waits.TIMEOUT.toSeconds();

  private final Deque<AutoCloseable> open = new ConcurrentLinkedDeque<>();
  private final Deque<PeerChannels> peerChannels = new ConcurrentLinkedDeque<>();

  /** Starts a named server with the given services. */
  public Server serve(String name, UnaryOperator<InProcessServerBuilder> services) {
    try {
      Server server =
          services.apply(InProcessServerBuilder.forName(name).directExecutor()).build().start();
      closeAtEnd(() -> end(server));
      return server;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Opens a channel to the named server, which need not exist. */
  public ManagedChannel channel(String name) {
    ManagedChannel channel = InProcessChannelBuilder.forName(name).directExecutor().build();
    closeAtEnd(() -> end(channel));
    return channel;
  }

  /** Creates a shard's channels to its peers. */
  PeerChannels peers() {
    PeerChannels peers =
        new PeerChannels(name -> InProcessChannelBuilder.forName(name).directExecutor());
    peerChannels.add(peers);
    return peers;
  }

  /** Closes a resource at the end of the test, in reverse order of registration. */
  void closeAtEnd(AutoCloseable resource) {
    open.push(resource);
  }

  private static void end(Server server) throws InterruptedException {
    if (!server.shutdown().awaitTermination(TERMINATION_SECONDS, TimeUnit.SECONDS)) {
      server.shutdownNow();
      throw new AssertionError("still running: " + server);
    }
  }

  /** Cancels open calls, which tests may leave behind. */
  private static void end(ManagedChannel channel) throws InterruptedException {
    if (!channel.shutdownNow().awaitTermination(TERMINATION_SECONDS, TimeUnit.SECONDS)) {
      throw new AssertionError("still open: " + channel);
    }
  }

  @Override
  public void afterEach(ExtensionContext context) throws Exception {
    // Their streams would keep a server from terminating.
    peerChannels.forEach(PeerChannels::close);
    AssertionError failures = new AssertionError("not ended");
    while (!open.isEmpty()) {
      try {
        open.pop().close();
      } catch (Exception | AssertionError e) {
        failures.addSuppressed(e);
      }
    }
    if (failures.getSuppressed().length > 0) {
      throw failures;
    }
  }
}
