package org.tallyring.rpc.call;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerBuilder;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Serves a {@link MethodTable} with a server of grpc-java. That server only frames the messages, so
 * that the {@link Gate} can bound them before they are decoded.
 */
public final class GrpcJavaCodec {

  private static final Context.Key<Arrivals> ARRIVALS = Context.key("tallyring-arrivals");

  private static final MethodDescriptor.Marshaller<InputStream> UNDECODED =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(InputStream message) {
          return message;
        }

        @Override
        public InputStream parse(InputStream message) {
          return message;
        }
      };

  private final Gate gate;
  private final Executor executor;

  /** Creates a codec whose calls start on {@code executor} after a wait. */
  public GrpcJavaCodec(Gate gate, Executor executor) {
    this.gate = gate;
    this.executor = executor;
  }

  /** Adds all methods of a table to a server. */
  public void addTo(ServerBuilder<?> server, MethodTable table) {
    server
        // The gate rejects a message at its limit. The transport could only reset the stream.
        .maxInboundMessageSize(Integer.MAX_VALUE)
        .decompressorRegistry(GrpcCall.ENCODINGS)
        .addStreamTracerFactory(
            new ServerStreamTracer.Factory() {
              @Override
              public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                return new Arrivals();
              }
            });
    for (ServiceDescriptor service : table.services()) {
      for (MethodDescriptor<?, ?> method : service.getMethods()) {
        if (table.find("/" + method.getFullMethodName()) == null) {
          throw new IllegalStateException(
              method.getFullMethodName() + " has no handler; add its row");
        }
      }
      List<ServerMethodDefinition<?, ?>> methods =
          table.rows().stream()
              .filter(row -> service.getName().equals(row.method.getServiceName()))
              .<ServerMethodDefinition<?, ?>>map(this::bind)
              .toList();
      ServiceDescriptor.Builder descriptor =
          ServiceDescriptor.newBuilder(service.getName())
              .setSchemaDescriptor(service.getSchemaDescriptor());
      methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
      ServerServiceDefinition.Builder bound = ServerServiceDefinition.builder(descriptor.build());
      methods.forEach(bound::addMethod);
      server.addService(bound.build());
    }
  }

  private <Q, R> ServerMethodDefinition<InputStream, R> bind(MethodTable.Row<Q, R> row) {
    return ServerMethodDefinition.create(
        row.method.toBuilder(UNDECODED, row.method.getResponseMarshaller()).build(),
        (wire, headers) -> {
          var call = new GrpcCall<>(gate, row, new Exchange<>(wire, headers, executor));
          Objects.requireNonNull(ARRIVALS.get()).call = call;
          call.onHeaders();
          call.step(call.call().memory()::awaitRequest);
          return new Events(call);
        });
  }

  /** Charges a message while the transport collects it. Runs on the connection's event loop. */
  private static final class Arrivals extends ServerStreamTracer {

    /** Most messages are smaller, and the charge of an open request covers that much. */
    private static final int MIN_CHARGED_BYTES = 4 << 10;

    /** Set before the call requests its first message. */
    volatile @Nullable GrpcCall<?, ?> call;

    private long bytes;

    @Override
    public Context filterContext(Context context) {
      return context.withValue(ARRIVALS, this);
    }

    @Override
    public void inboundMessage(int number) {
      bytes = 0;
    }

    @Override
    public void inboundWireSize(long more) {
      bytes += more;
      GrpcCall<?, ?> open = call;
      if (open != null && bytes > MIN_CHARGED_BYTES) {
        open.step(() -> open.call().memory().charge(bytes));
      }
    }
  }

  private static final class Events extends ServerCall.Listener<InputStream> {
    private final GrpcCall<?, ?> call;

    Events(GrpcCall<?, ?> call) {
      this.call = call;
    }

    @Override
    public void onMessage(InputStream message) {
      call.onMessage(() -> message);
    }

    @Override
    public void onHalfClose() {
      call.onHalfClose();
    }

    @Override
    public void onReady() {
      call.onReady();
    }

    @Override
    public void onComplete() {
      call.onEnd(/* left= */ false);
    }

    @Override
    public void onCancel() {
      call.onEnd(/* left= */ true);
    }
  }

  private static final class Exchange<R> implements GrpcTransport {
    private final ServerCall<InputStream, R> wire;
    private final Metadata metadata;
    private final Executor executor;
    private final Context context = Context.current();

    /** Null once they are sent. */
    @GuardedBy("this")
    private @Nullable Metadata responseHeaders = new Metadata();

    Exchange(ServerCall<InputStream, R> wire, Metadata metadata, Executor executor) {
      this.wire = wire;
      this.metadata = metadata;
      this.executor = executor;
    }

    private static Metadata.Key<String> key(String name) {
      return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    @Override
    public String name() {
      String method = wire.getMethodDescriptor().getFullMethodName();
      return method.substring(method.lastIndexOf('.') + 1);
    }

    @Override
    public @Nullable String header(String name) {
      return metadata.get(key(name));
    }

    @Override
    public long headerBytes() {
      long bytes = 0;
      for (String name : metadata.keys()) {
        if (name.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
          for (byte[] value : all(Metadata.Key.of(name, Metadata.BINARY_BYTE_MARSHALLER))) {
            bytes += name.length() + value.length;
          }
        } else {
          for (String value : all(key(name))) {
            bytes += name.length() + value.length();
          }
        }
      }
      return bytes;
    }

    private <T> Iterable<T> all(Metadata.Key<T> key) {
      return Objects.requireNonNull(metadata.getAll(key));
    }

    @Override
    public synchronized void setHeader(String name, String value) {
      if (responseHeaders != null) {
        responseHeaders.put(key(name), value);
      }
    }

    @Override
    public String address() {
      return wire.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)
              instanceof InetSocketAddress remote
          ? remote.getAddress().getHostAddress()
          : "";
    }

    @Override
    public @Nullable SSLSession tlsSession() {
      return wire.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    }

    @Override
    public @Nullable Deadline deadline() {
      return context.getDeadline();
    }

    @Override
    public Executor executor() {
      return executor;
    }

    @Override
    public Context context() {
      return context;
    }

    @Override
    public Metadata metadata() {
      return metadata;
    }

    @Override
    public void request(int messages) {
      wire.request(messages);
    }

    @Override
    @SuppressWarnings("unchecked") // The row's handler has returned it.
    public synchronized void send(MessageLite message) {
      if (responseHeaders != null) {
        wire.sendHeaders(responseHeaders);
        responseHeaders = null;
      }
      wire.sendMessage((R) message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      Metadata copy = new Metadata();
      copy.merge(trailers);
      wire.close(status, copy);
    }

    @Override
    public boolean isReady() {
      return wire.isReady();
    }

    @Override
    public boolean isCancelled() {
      return wire.isCancelled();
    }
  }
}
