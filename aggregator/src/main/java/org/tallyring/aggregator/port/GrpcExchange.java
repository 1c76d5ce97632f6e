package org.tallyring.aggregator.port;

import com.google.common.collect.MapMaker;
import com.google.common.escape.Escaper;
import com.google.common.net.PercentEscaper;
import com.google.common.primitives.Longs;
import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Decompressor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.util.AsciiString;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.web.http.RestApi;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.rpc.call.Call;
import org.tallyring.rpc.call.CallMemory;
import org.tallyring.rpc.call.Gate;
import org.tallyring.rpc.call.GrpcCall;
import org.tallyring.rpc.call.GrpcTransport;
import org.tallyring.rpc.call.MethodTable;

/**
 * The codec of one gRPC call, also in the framing of gRPC-Web, which the CLI uses. It reads only as
 * many messages as the call has requested.
 */
final class GrpcExchange extends Exchange implements GrpcTransport {

  /** A flag byte and a length precede each message. */
  private static final int PREFIX_BYTES = 5;

  private static final byte COMPRESSED = 1;
  private static final byte WEB_TRAILERS = (byte) 0x80;

  /** A stream is not ready while it has this many unwritten bytes, as in grpc-java. */
  private static final int MAX_UNWRITTEN_BYTES = 32 << 10;

  private static final AsciiString STATUS = AsciiString.cached("grpc-status");
  private static final AsciiString OK = AsciiString.cached("0");
  private static final AsciiString GRPC = AsciiString.cached("application/grpc");
  private static final AsciiString GRPC_WEB = AsciiString.cached("application/grpc-web+proto");

  /** The units of {@code grpc-timeout}, in the order of their letters "numSMH". */
  private static final List<TimeUnit> TIMEOUT_UNITS =
      List.of(
          TimeUnit.NANOSECONDS,
          TimeUnit.MICROSECONDS,
          TimeUnit.MILLISECONDS,
          TimeUnit.SECONDS,
          TimeUnit.MINUTES,
          TimeUnit.HOURS);

  private static final Escaper MESSAGES =
      new PercentEscaper(" !\"#$&'()*+,-./:;<=>?@[\\]^_`{|}~", /* plusForSpace= */ false);

  /** The frames of the responses that many calls share, by identity. */
  private static final Map<MessageLite, Buffer> SHARED_FRAMES = new MapMaker().weakKeys().makeMap();

  /** The same for errors, because the rejections of an overload are a few constants. */
  private static final Map<Status, Map<AsciiString, AsciiString>> SHARED_TRAILERS =
      new MapMaker().weakKeys().makeMap();

  private final String contentType;
  private final boolean web;
  private final @Nullable ReadLag lag;
  private final AtomicLong unwritten = new AtomicLong();
  private @Nullable Deadline deadline;
  private @Nullable Decompressor decompressor;
  private @Nullable GrpcCall<?, ?> call;
  private MethodDescriptor.MethodType type = MethodDescriptor.MethodType.UNARY;

  /** The bytes that have arrived. Those before {@link #position} are delivered. */
  private @Nullable Buffer input;

  private int position;
  private long demand;
  private boolean delivering;
  private boolean paused;
  private boolean inputEnded;
  private boolean halfClosed;

  /** The only response of a unary call, which is written with its status. */
  private volatile @Nullable Buffer onlyResponse;

  GrpcExchange(
      HttpServerRequest request, RequestLoop loop, String contentType, @Nullable ReadLag lag) {
    super(request, loop);
    this.lag = lag;
    this.contentType = contentType;
    web = contentType.startsWith("application/grpc-web");
  }

  void start(Gate gate, MethodTable methods, RestApi rest) {
    listen();
    try {
      // A page can send this content type too, but only over HTTP/1 or with TLS.
      if (!isHttp2() || header("origin") != null) {
        rest.origins().admit("POST", this);
      }
      MethodTable.Row<?, ?> row = methods.find(request.uri());
      checkSupported(row != null);
      type = Objects.requireNonNull(row).method().getType();
      deadline = deadlineOf(header("grpc-timeout"));
      call = new GrpcCall<>(gate, row, this);
      call.onHeaders();
      call.onReady();
    } catch (StatusRuntimeException rejection) {
      close(rejection.getStatus(), Objects.requireNonNull(rejection.getTrailers()));
    }
  }

  /** It needs no credential, because the health check of an AWS load balancer expects this code. */
  private void checkSupported(boolean knownMethod) {
    if (!knownMethod || !request.method().name().equals("POST")) {
      throw unimplemented("unknown method. Check its name and the release of the server");
    }
    if (contentType.contains("+json") || contentType.contains("-text")) {
      throw unimplemented("content-type: " + contentType + " (expected: application/grpc)");
    }
    String encoding = header("grpc-encoding");
    if (encoding != null && !encoding.equals("identity")) {
      decompressor = GrpcCall.ENCODINGS.lookupDecompressor(encoding);
      if (decompressor == null) {
        String known = String.join(",", GrpcCall.ENCODINGS.getAdvertisedMessageEncodings());
        setHeader("grpc-accept-encoding", known);
        throw unimplemented("grpc-encoding: " + encoding + " (expected: one of " + known + ")");
      }
    }
  }

  private static StatusRuntimeException unimplemented(String message) {
    return Errors.of(Status.Code.UNIMPLEMENTED, ErrorReason.ERROR_REASON_PATH_NOT_FOUND, message);
  }

  private static @Nullable Deadline deadlineOf(@Nullable String timeout) {
    if (timeout == null) {
      return null;
    }
    int last = timeout.length() - 1;
    Long amount = last < 1 ? null : Longs.tryParse(timeout.substring(0, last));
    int unit = last < 1 ? -1 : "numSMH".indexOf(timeout.charAt(last));
    if (amount == null || amount < 0 || unit < 0) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER, "grpc-timeout", timeout, "a number and a unit");
    }
    return Deadline.after(amount, TIMEOUT_UNITS.get(unit));
  }

  @Override
  void onData(Buffer data) {
    if (input == null) {
      input = data;
    } else if (position == 0) {
      input.appendBuffer(data);
    } else {
      input = input.getBuffer(position, input.length()).appendBuffer(data);
      position = 0;
    }
    deliver();
  }

  @Override
  void onLastData() {
    inputEnded = true;
    deliver();
  }

  @Override
  public void request(int messages) {
    onLoop(() -> {
      demand += messages;
      deliver();
    });
  }

  private void deliver() {
    GrpcCall<?, ?> open = call;
    // A handler may request further messages while it gets one.
    if (open == null || delivering) {
      return;
    }
    delivering = true;
    open.step(() -> {
      while (!finished && demand > 0 && hasMessage(open.call().memory())) {
        demand--;
        deliverMessage(open, Objects.requireNonNull(input));
      }
      if (inputEnded && input == null && !halfClosed) {
        halfClosed = true;
        open.onHalfClose();
      } else if (inputEnded && input != null && demand > 0) {
        throw GrpcCall.malformed();
      }
    });
    delivering = false;
    boolean waits = demand == 0 && input != null;
    if (waits != paused && !finished && !request.isEnded()) {
      paused = waits;
      var _ = waits ? request.pause() : request.resume();
    }
  }

  /** Whether a whole message has arrived. A partial one is charged. */
  private boolean hasMessage(CallMemory memory) {
    if (input != null && position == input.length()) {
      input = null;
      position = 0;
    }
    if (input == null || input.length() - position < PREFIX_BYTES) {
      return false;
    }
    long length = input.getUnsignedInt(position + 1);
    memory.checkSize(length);
    int arrived = input.length() - position - PREFIX_BYTES;
    if (arrived < length) {
      memory.charge(arrived);
    }
    return arrived >= length;
  }

  private void deliverMessage(GrpcCall<?, ?> open, Buffer bytes) {
    byte flags = bytes.getByte(position);
    int start = position + PREFIX_BYTES;
    position = start + bytes.getInt(position + 1);
    byte[] message = bytes.getBytes(start, position);
    if (position == bytes.length()) {
      input = null;
      position = 0;
    }
    Decompressor encoding = decompressor;
    if (flags == 0) {
      open.onMessage(message);
    } else if (flags == COMPRESSED && encoding != null) {
      open.onMessage(() -> encoding.decompress(new ByteArrayInputStream(message)));
    } else {
      throw GrpcCall.malformed();
    }
  }

  @Override
  public void send(MessageLite message) {
    sendFrame(frame(message));
  }

  @Override
  public void sendShared(MessageLite message) {
    sendFrame(SHARED_FRAMES.computeIfAbsent(message, GrpcExchange::frame));
  }

  private static Buffer frame(MessageLite message) {
    return frame((byte) 0, message.toByteArray());
  }

  private static Buffer frame(byte flags, byte[] payload) {
    return Buffer.buffer(PREFIX_BYTES + payload.length)
        .appendByte(flags)
        .appendInt(payload.length)
        .appendBytes(payload);
  }

  private void sendFrame(Buffer frame) {
    if (type.serverSendsOneMessage()) {
      onlyResponse = frame;
      return;
    }
    int bytes = frame.length();
    unwritten.addAndGet(bytes);
    onLoop(() -> {
      if (!response.headWritten()) {
        setContentType();
        response.setChunked(true);
      }
      var _ = response.write(frame).onSuccess(_ -> written(bytes));
    });
  }

  private void written(int bytes) {
    long rest = unwritten.addAndGet(-bytes);
    if (call != null && rest < MAX_UNWRITTEN_BYTES && rest + bytes >= MAX_UNWRITTEN_BYTES) {
      // A write can complete while its handler is still sending.
      loop.execute(call::onReady);
    }
  }

  private MultiMap setContentType() {
    return responseHeaders().set(HttpHeaderNames.CONTENT_TYPE, web ? GRPC_WEB : GRPC);
  }

  @Override
  public void close(Status status, Metadata trailers) {
    onLoop(() -> writeStatus(status, trailers));
  }

  private void writeStatus(Status status, Metadata trailers) {
    Map<AsciiString, AsciiString> fields =
        status.isOk()
            ? Map.of(STATUS, OK)
            // A status without a text is a constant of gRPC, which any trailers can accompany.
            : status.getDescription() == null
                ? fieldsOf(status, trailers)
                : SHARED_TRAILERS.computeIfAbsent(status, same -> fieldsOf(status, trailers));
    Buffer last = status.isOk() ? onlyResponse : null;
    if (!response.headWritten()) {
      MultiMap headers = setContentType();
      if (last == null) {
        fields.forEach(headers::set);
        finish(response.end());
        return;
      }
    }
    if (web) {
      StringBuilder lines = new StringBuilder();
      fields.forEach((name, value) -> lines.append(name).append(": ").append(value).append("\r\n"));
      Buffer end = frame(WEB_TRAILERS, lines.toString().getBytes(StandardCharsets.US_ASCII));
      finish(response.end(last == null ? end : last.copy().appendBuffer(end)));
      return;
    }
    if (!isHttp2() && !response.headWritten()) {
      response.setChunked(true);
    }
    fields.forEach(response.trailers()::set);
    finish(last == null ? response.end() : response.end(last));
  }

  private static Map<AsciiString, AsciiString> fieldsOf(Status status, Metadata trailers) {
    Map<String, String> fields = new LinkedHashMap<>();
    fields.put(STATUS.toString(), Integer.toString(status.getCode().value()));
    if (status.getDescription() != null) {
      fields.put("grpc-message", MESSAGES.escape(status.getDescription()).strip());
    }
    for (String name : trailers.keys()) {
      fields.put(
          name,
          name.endsWith(Metadata.BINARY_HEADER_SUFFIX)
              ? Base64.getEncoder()
                  .withoutPadding()
                  .encodeToString(
                      trailers.get(Metadata.Key.of(name, Metadata.BINARY_BYTE_MARSHALLER)))
              : trailers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER)));
    }
    Map<AsciiString, AsciiString> encoded = new LinkedHashMap<>();
    fields.forEach((name, value) -> encoded.put(AsciiString.of(name), AsciiString.of(value)));
    return encoded;
  }

  @Override
  void onEnd(boolean left, boolean timedOut) {
    input = null;
    if (call != null) {
      // A client stops waiting at its deadline.
      call.onEnd(left || timedOut);
    }
  }

  @Override
  @Nullable Runnable chargeDiscarding() {
    return null;
  }

  @Override
  @Nullable Call call() {
    return call == null ? null : call.call();
  }

  @Override
  boolean streamsRequests() {
    return !type.clientSendsOneMessage();
  }

  @Override
  public String name() {
    return request.uri().substring(request.uri().lastIndexOf('.') + 1);
  }

  @Override
  public @Nullable Deadline deadline() {
    return deadline;
  }

  /** It is never cancelled, because a handler may start calls that others share. */
  @Override
  public Context context() {
    return Context.ROOT;
  }

  /** Only shards have handlers that read it. */
  @Override
  public Metadata metadata() {
    return new Metadata();
  }

  @Override
  public long unreadNanos() {
    return lag == null ? 0 : lag.onCall();
  }

  @Override
  public boolean isReady() {
    return !ended && unwritten.get() < MAX_UNWRITTEN_BYTES;
  }

  @Override
  public boolean isCancelled() {
    return ended;
  }
}
