package org.tallyring.aggregator.web.http;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import io.grpc.StatusRuntimeException;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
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
import org.tallyring.aggregator.grpc.RequestTimeouts;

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

  public EarlyRejections(Entrance entrance, ServerSecurity security) {
    this.entrance = entrance;
    trusted = security.authenticator().isOpen();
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
        || !entrance.control().isShedding()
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
        && !request.headers().contains(HttpHeaderNames.ORIGIN)
        && !request.headers().contains(RequestTimeouts.HEADER);
  }

  private static FullHttpResponse toNetty(AggregatedHttpResponse rendered) {
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.valueOf(rendered.status().code()),
            Unpooled.wrappedBuffer(rendered.content().array()));
    rendered
        .headers()
        .forEach((name, value) -> {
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
    var _ = context.write(message, promise);
  }
}
