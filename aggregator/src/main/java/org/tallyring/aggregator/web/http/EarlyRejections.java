package org.tallyring.aggregator.web.http;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import io.grpc.StatusRuntimeException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.channel.CombinedChannelDuplexHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.ServerSecurity;
import org.tallyring.access.overload.CallClass;
import org.tallyring.access.overload.Entrance;

/**
 * Rejects the writes, counts and ranks that {@link RestLimit} would reject, directly behind the
 * HTTP/1 codec. Armeria's routing, context and streams are a large part of such a request, so a
 * flood would otherwise leave no CPU time for the admitted ones.
 *
 * <p>It is only a shortcut: any unusual request takes the normal path. Confined to its connection.
 */
public final class EarlyRejections extends ChannelDuplexHandler {
  private static final Pattern ROUTES =
      Pattern.compile("/v1/namespaces/([^/]+)/(?:events(?:$|\\?)|metrics/[^/]+/(counts|ranks)/)");

  private final Entrance entrance;

  /** The requests without a complete response. Responses must keep their order. */
  private int open;

  /** Whether the normal path would authorize the connection's requests, as far as is known. */
  private boolean trusted;

  private boolean informational;
  private boolean discarding;
  private @Nullable ChannelFuture lastWrite;

  private EarlyRejections(Entrance entrance, boolean trusted) {
    this.entrance = entrance;
    this.trusted = trusted;
  }

  /**
   * Prepares a new connection, which gets this handler and an {@link IgnoredUpgrade} if it turns
   * out to use HTTP/1.
   */
  public static void install(ChannelPipeline pipeline, Entrance entrance, ServerSecurity security) {
    Installer installer =
        new Installer(new EarlyRejections(entrance, security.authenticator().isOpen()));
    // Either way it sees plaintext, ahead of the codec.
    if (security.certificates() != null) {
      pipeline.addLast(installer);
    } else {
      pipeline.addFirst(installer);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof HttpRequest request) {
      StatusRuntimeException rejection = rejectionOf(request);
      discarding = rejection != null;
      if (rejection != null) {
        lastWrite = context.writeAndFlush(toNetty(RestLimit.render(rejection)));
      } else {
        open++;
      }
    }
    if (!discarding) {
      context.fireChannelRead(message);
    } else if (message instanceof HttpContent content) {
      content.release();
    }
  }

  private @Nullable StatusRuntimeException rejectionOf(HttpRequest request) {
    if (!trusted
        || open > 0
        || !entrance.isShedding()
        || (lastWrite != null && !lastWrite.isDone())) {
      return null;
    }
    Matcher route = ROUTES.matcher(request.uri());
    if (!route.lookingAt() || !isPlain(request)) {
      return null;
    }
    String read = route.group(2);
    if (!request.method().equals(read == null ? HttpMethod.POST : HttpMethod.GET)) {
      return null;
    }
    String method = read == null ? "Record" : read.equals("counts") ? "GetCounts" : "GetRank";
    CallClass kind =
        RestLimit.classOf(method, request.uri(), HttpUtil.getContentLength(request, -1L));
    return kind == null ? null : entrance.tryReject(route.group(1), kind);
  }

  private static boolean isPlain(HttpRequest request) {
    return request.decoderResult().isSuccess()
        && request.protocolVersion().equals(HttpVersion.HTTP_1_1)
        && HttpUtil.isKeepAlive(request)
        && !request.headers().contains(HttpHeaderNames.TRANSFER_ENCODING)
        && !request.headers().contains(HttpHeaderNames.EXPECT)
        && !request.headers().contains(HttpHeaderNames.ORIGIN);
  }

  private static FullHttpResponse toNetty(AggregatedHttpResponse rendered) {
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.valueOf(rendered.status().code()),
            Unpooled.wrappedBuffer(rendered.content().array()));
    rendered
        .headers()
        .forEach(
            (name, value) -> {
              if (name.charAt(0) != ':') {
                response.headers().add(name, value);
              }
            });
    return response;
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof HttpResponse response) {
      informational = response.status().codeClass() == HttpStatusClass.INFORMATIONAL;
      trusted |= response.status().equals(HttpResponseStatus.TOO_MANY_REQUESTS);
    }
    if (message instanceof LastHttpContent && !informational) {
      open--;
    }
    var unused = context.write(message, promise);
  }

  /**
   * Armeria adds its codec once it has seen the first bytes. Passing on only those lets the handler
   * join before the first request is complete.
   */
  private static final class Installer extends ChannelInboundHandlerAdapter {
    private final EarlyRejections handler;
    private int missingBytes = 4;

    Installer(EarlyRejections handler) {
      this.handler = handler;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf bytes = (ByteBuf) message;
      int first = Math.min(missingBytes, bytes.readableBytes());
      missingBytes -= first;
      context.fireChannelRead(bytes.readRetainedSlice(first));
      if (missingBytes == 0 && !context.isRemoved()) {
        ChannelPipeline pipeline = context.pipeline();
        ChannelHandlerContext codec = pipeline.context(CombinedChannelDuplexHandler.class);
        if (codec != null) {
          pipeline.addAfter(codec.name(), null, handler);
          pipeline.addAfter(codec.name(), null, new IgnoredUpgrade());
        }
        context.fireChannelRead(bytes);
        if (!context.isRemoved()) {
          pipeline.remove(this);
        }
      } else {
        bytes.release();
      }
    }
  }
}
