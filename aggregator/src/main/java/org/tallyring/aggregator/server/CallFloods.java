package org.tallyring.aggregator.server;

import io.grpc.StatusRuntimeException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.tallyring.access.overload.CallClass;
import org.tallyring.access.overload.Entrance;
import org.tallyring.aggregator.grpc.GrpcErrors;

/**
 * Rejects the excess gRPC calls of a flooded connection by their headers, before Armeria sees them.
 * Confined to its connection.
 *
 * <p>An ordinary rejection costs an event loop almost as much as a served call. The calls beyond
 * that rate would wait in the socket, where they expire unnoticed, so that none is served in time.
 */
final class CallFloods extends Http2FrameListenerDecorator {
  private static final String GRPC = "application/grpc";

  /** This many calls in one turn of the event loop begin a flood, if the server is shedding. */
  static final int FLOOD_CALLS = 400;

  /** This many pass in each turn of a flood. A turn with no more ends it. */
  private static final int PASSING_CALLS = 64;

  /** There are only a few. */
  private static final Map<StatusRuntimeException, Http2Headers> RESPONSES =
      new ConcurrentHashMap<>();

  private final Http2ConnectionHandler codec;
  private final Http2Connection.PropertyKey rejected;
  private final BooleanSupplier shedding;
  private final Entrance entrance;
  private int calls;
  private boolean flooded;

  private CallFloods(Http2ConnectionHandler codec, BooleanSupplier shedding, Entrance entrance) {
    super(codec.decoder().frameListener());
    this.codec = codec;
    this.shedding = shedding;
    this.entrance = entrance;
    rejected = codec.connection().newKey();
  }

  static void install(Channel http2, BooleanSupplier shedding, Entrance entrance) {
    Http2ConnectionHandler codec = http2.pipeline().get(Http2ConnectionHandler.class);
    codec.decoder().frameListener(new CallFloods(codec, shedding, entrance));
  }

  /** Netty's decoder calls only this variant. */
  @Override
  public void onHeadersRead(
      ChannelHandlerContext context,
      int id,
      Http2Headers headers,
      int parent,
      short weight,
      boolean exclusive,
      int padding,
      boolean last)
      throws Http2Exception {
    if (++calls == 1) {
      context.executor().execute(this::endTurn);
    }
    flooded |= calls == FLOOD_CALLS && shedding.getAsBoolean();
    if (flooded && calls > PASSING_CALLS && mayQueue(headers)) {
      codec.connection().stream(id).setProperty(rejected, true);
      Http2Headers response =
          RESPONSES.computeIfAbsent(entrance.rejectUnread(), CallFloods::render);
      var unused =
          codec.encoder().writeHeaders(context, id, response, 0, true, context.newPromise());
    } else if (!isRejected(id)) {
      super.onHeadersRead(context, id, headers, parent, weight, exclusive, padding, last);
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last)
      throws Http2Exception {
    return isRejected(id)
        ? data.readableBytes() + padding
        : super.onDataRead(context, id, data, padding, last);
  }

  @Override
  public void onRstStreamRead(ChannelHandlerContext context, int id, long error)
      throws Http2Exception {
    if (!isRejected(id)) {
      super.onRstStreamRead(context, id, error);
    }
  }

  private void endTurn() {
    flooded &= calls > PASSING_CALLS;
    calls = 0;
  }

  private boolean isRejected(int id) {
    Http2Stream stream = codec.connection().stream(id);
    return stream != null && stream.getProperty(rejected) != null;
  }

  private static boolean mayQueue(Http2Headers headers) {
    CharSequence type = headers.get("content-type");
    return (AsciiString.contentEquals(GRPC, type)
            || AsciiString.contentEquals(GRPC + "+proto", type))
        && CallClass.of(String.valueOf(headers.path()), 0) != null;
  }

  private static Http2Headers render(StatusRuntimeException rejection) {
    Http2Headers response = new DefaultHttp2Headers();
    GrpcErrors.trailersOnly(GRPC, rejection)
        .forEach((name, value) -> response.add(name, AsciiString.of(value)));
    return response;
  }
}
