package org.tallyring.aggregator.grpc;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.util.AttributeKey;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.overload.RequestMemory;

/** Passes the memory charge of a request from the server's entrance to its handler. */
public final class RequestCharges {
  private static final AttributeKey<RequestMemory> KEY = AttributeKey.valueOf("tallyring-memory");

  private RequestCharges() {}

  public static void set(ServiceRequestContext context, RequestMemory memory) {
    context.setAttr(KEY, memory);
  }

  /** Returns the charge of a request, or an empty one if it has none. */
  public static RequestMemory of(@Nullable ServiceRequestContext context) {
    return Objects.requireNonNullElseGet(
        context == null ? null : context.attr(KEY), RequestMemory::new);
  }
}
