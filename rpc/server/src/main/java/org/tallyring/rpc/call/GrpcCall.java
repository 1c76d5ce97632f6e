package org.tallyring.rpc.call;

import com.google.common.io.ByteStreams;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Decompressor;
import io.grpc.DecompressorRegistry;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.rpc.authorization.ResponseFilter;
import org.tallyring.rpc.overload.CallClass;
import org.tallyring.transport.call.Tasks;

/**
 * Leads one gRPC call through the {@link Gate} to its handler, on either port. The transport
 * reports its events one at a time. Any thread may respond or abort.
 *
 * <p>The handler of an aborted call sees a cancellation, so it releases what it holds as if the
 * caller had left.
 */
public final class GrpcCall<Q, R> {

  /** The encodings of requests. Python and Node.js have both built in. */
  public static final DecompressorRegistry ENCODINGS =
      DecompressorRegistry.getDefaultInstance().with(new Deflate(), /* advertised= */ true);

  private static final class Deflate implements Decompressor {
    @Override
    public String getMessageEncoding() {
      return "deflate";
    }

    @Override
    public InputStream decompress(InputStream compressed) {
      return new InflaterInputStream(compressed);
    }
  }

  private final MethodTable.Row<Q, R> row;
  private final GrpcTransport transport;
  private final Call call;
  private final boolean oneRequest;

  /** The messages that the handler has requested, and not received. */
  private final AtomicInteger demand = new AtomicInteger();

  /** Orders the handler's events, because a call that has waited starts on another thread. */
  private final Object events = new Object();

  @GuardedBy("events")
  private ServerCall.@Nullable Listener<Q> listener;

  @GuardedBy("events")
  private @Nullable Q onlyRequest;

  @GuardedBy("events")
  private int requestBytes;

  @GuardedBy("this")
  private boolean closed;

  private volatile boolean aborted;

  public GrpcCall(Gate gate, MethodTable.Row<Q, R> row, GrpcTransport transport) {
    this.row = row;
    this.transport = transport;
    call = gate.open(row.policy, transport, this::abort);
    oneRequest = row.method.getType().clientSendsOneMessage();
  }

  public Call call() {
    return call;
  }

  /** The headers have arrived. */
  public void onHeaders() {
    step(() -> {
      Deadline deadline = transport.deadline();
      if (deadline != null) {
        call.setTimeout(Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS)));
      }
      call.begin(transport.header("authorization"));
      if (row.service instanceof MethodTable.OfGrpcJava<Q, R> service) {
        start(service.handler());
      } else {
        // A second message is an error.
        transport.request(2);
      }
    });
  }

  private void start(ServerCallHandler<Q, R> handler) {
    call.setForwardedFor(CallContext.from(transport.metadata()));
    Context context = call.in(transport.context());
    synchronized (events) {
      listener = Contexts.interceptCall(context, new Responses(), transport.metadata(), handler);
    }
  }

  /** A message has arrived. */
  public void onMessage(byte[] message) {
    step(() -> receive(message));
  }

  /** A message has arrived that must be decompressed or copied. */
  public void onMessage(Callable<InputStream> message) {
    step(() -> receive(read(message)));
  }

  private byte[] read(Callable<InputStream> message) {
    try (InputStream input = message.call()) {
      if (!(input instanceof KnownLength)) {
        return call.memory().read(input);
      }
      call.memory().checkSize(input.available());
      byte[] bytes = new byte[input.available()];
      ByteStreams.readFully(input, bytes);
      return bytes;
    } catch (StatusRuntimeException rejection) {
      throw rejection;
    } catch (Exception corrupt) {
      throw malformed();
    }
  }

  private void receive(byte[] bytes) {
    call.arrived();
    Message message = MessageAccess.permitted(call, decode(bytes));
    if (UnsafeRetries.isRetry(transport::header) && UnsafeRetries.lacksId(message)) {
      throw UnsafeRetries.rejection();
    }
    if (row.policy.admission() != null && row.policy.permission().dependsOnNamespace()) {
      call.memory().assignTo(RequestNamespaces.of(message));
    }
    @SuppressWarnings("unchecked") // The prototype comes from the method's marshaller.
    Q request = (Q) message;
    synchronized (events) {
      if (!oneRequest) {
        int remaining = demand.decrementAndGet();
        Objects.requireNonNull(listener).onMessage(request);
        if (remaining > 0) {
          call.memory().clear();
        }
      } else if (onlyRequest == null) {
        onlyRequest = request;
        requestBytes = bytes.length;
      } else {
        throw malformed();
      }
    }
  }

  private Message decode(byte[] bytes) {
    try {
      CallMemory memory = call.memory();
      memory.chargeDecoded(
          bytes.length,
          DecodedSize.of(row.prototype.getDescriptorForType(), bytes, memory.maxHeap()));
      return row.prototype.getParserForType().parseFrom(bytes);
    } catch (IOException invalid) {
      throw malformed();
    }
  }

  /** The caller has sent its last message. */
  public void onHalfClose() {
    step(() -> {
      synchronized (events) {
        if (!oneRequest) {
          Objects.requireNonNull(listener).onHalfClose();
        } else if (onlyRequest == null) {
          throw malformed();
        } else {
          admit(onlyRequest, requestBytes);
        }
      }
    });
  }

  private void admit(Q request, int bytes) {
    R kept =
        row.service instanceof MethodTable.Unary<Q, R> unary
            ? unary.kept().find(call, request)
            : null;
    CallClass kind = row.policy.admission();
    if (kept != null) {
      transport.sendShared((MessageLite) kept);
      close(Status.OK, new Metadata());
    } else if (kind == null || !row.queues.test(request)) {
      serve(request);
    } else {
      call.admit(
          row.policy.permission().dependsOnNamespace()
              ? RequestNamespaces.of(request)
              : Namespaces.DEFAULT,
          kind.forMessage((Message) request, bytes),
          () -> step(() -> serve(request)));
    }
  }

  private void serve(Q request) {
    if (row.service instanceof MethodTable.Unary<Q, R> unary) {
      var _ =
          call.whileOpen(unary.handler().handle(call, request))
              .whenComplete(Tasks.guarded(this::respond, this::fail));
      return;
    }
    synchronized (events) {
      if (listener != null) {
        listener.onMessage(request);
        listener.onHalfClose();
      }
    }
    if (!call.timesOut()) {
      // A watch would hold its share for days.
      call.memory().clear();
    }
  }

  private void respond(R response, @Nullable Throwable failure) {
    if (failure == null) {
      send(response);
      close(Status.OK, new Metadata());
    } else if (!call.hasEnded()) {
      Tasks.logIfUnexpected(failure);
      fail(failure);
    }
  }

  /** The transport can take further messages. */
  public void onReady() {
    step(() -> {
      synchronized (events) {
        if (listener != null) {
          listener.onReady();
        }
      }
    });
  }

  /** The response has been written, or the caller has left. */
  public void onEnd(boolean left) {
    call.end(left);
    synchronized (events) {
      ServerCall.Listener<Q> ending = listener;
      listener = null;
      if (ending != null) {
        Tasks.run(left || aborted ? ending::onCancel : ending::onComplete, logged -> {});
      }
    }
  }

  /** Runs a step of an open call, and ends the call with whatever the step throws. */
  public void step(Runnable step) {
    if (!aborted && !call.hasEnded()) {
      Tasks.run(step, this::fail);
    }
  }

  /** A caller never sees UNKNOWN, or the message of a bug. */
  private void fail(Throwable failure) {
    abort(Errors.fromProto(Errors.toProto(failure)));
  }

  private void abort(StatusRuntimeException error) {
    aborted = true;
    close(error.getStatus(), Objects.requireNonNullElseGet(error.getTrailers(), Metadata::new));
  }

  /** Authorizes again, because a watch can run for days after its one request. */
  private void send(R response) {
    try {
      call.renew();
    } catch (StatusRuntimeException revoked) {
      abort(revoked);
      return;
    }
    // A shard denies a single batch and leaves the stream open.
    if (response instanceof RecordStreamResponse batch && batch.hasError()) {
      call.logIfDenied(
          Status.fromCodeValue(batch.getError().getCode())
              .withDescription(batch.getError().getMessage()));
    }
    R visible =
        call.isAuthenticated() ? ResponseFilter.visibleTo(call.caller(), response) : response;
    synchronized (this) {
      if (!closed) {
        transport.send((MessageLite) visible);
      }
    }
  }

  private void close(Status status, Metadata trailers) {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
    }
    call.logIfDenied(status);
    // Outside the lock: closing may call the handler, which sends while it holds its own locks.
    transport.close(status, trailers);
  }

  /** Returns the error for a request that cannot be decoded. */
  public static StatusRuntimeException malformed() {
    return Errors.of(
        Status.Code.INVALID_ARGUMENT,
        ErrorReason.ERROR_REASON_BAD_PARAMETER,
        "request: missing or malformed (expected: a length-prefixed message of the method's type)");
  }

  /** The call as a handler of grpc-java sees it. */
  private final class Responses extends ServerCall<Q, R> {

    @Override
    public void request(int messages) {
      // A streamed message stays charged until its handler is ready for another.
      if (demand.getAndAdd(messages) == 0 && !oneRequest) {
        call.memory().clear();
      }
      transport.request(messages);
    }

    /** The transport sends them with the first message. */
    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(R message) {
      send(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      GrpcCall.this.close(status, trailers);
    }

    @Override
    public boolean isReady() {
      return !aborted && transport.isReady();
    }

    @Override
    public boolean isCancelled() {
      return aborted || transport.isCancelled();
    }

    @Override
    public MethodDescriptor<Q, R> getMethodDescriptor() {
      return row.method;
    }
  }
}
