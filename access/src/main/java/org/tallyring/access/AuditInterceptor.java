package org.tallyring.access;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes a line of JSON for each call that changes more than counts: who, from where, what, how it
 * was, how it is, and how the call ended. Secrets, webhook URLs and contents of snapshots are left
 * out.
 */
public final class AuditInterceptor implements ServerInterceptor {

  private static final JsonMapper MAPPER = new JsonMapper();

  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

  /** Set in what shards ask of each other to answer one question: it was written down already. */
  private static final String LOCAL_ONLY = "local_only";

  private final Function<String, Optional<? extends Message>> before;
  private final InstantSource clock;
  private final Consumer<String> lines;

  /**
   * Behind a server's gate.
   *
   * @param before how the namespace of a name is now; empty if there is none
   * @param lines takes each line
   */
  public AuditInterceptor(
      Function<String, Optional<? extends Message>> before,
      InstantSource clock,
      Consumer<String> lines) {
    this.before = before;
    this.clock = clock;
    this.lines = lines;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String method = call.getMethodDescriptor().getFullMethodName();
    RequiredPermission need = RpcPermissions.of(method);
    CallContext context = CallContext.KEY.get();
    if (need == null || need.role() != Role.ADMIN || context == null) {
      return next.startCall(call, headers);
    }
    Entry entry = new Entry(method.substring(method.lastIndexOf('.') + 1), need, context);
    ServerCall.Listener<Q> listener =
        next.startCall(
            new SimpleForwardingServerCall<>(call) {
              @Override
              public void sendMessage(R message) {
                entry.answer = (Message) message;
                super.sendMessage(message);
              }

              @Override
              public void close(Status status, Metadata trailers) {
                entry.end(status);
                super.close(status, trailers);
              }
            },
            headers);
    return new SimpleForwardingServerCallListener<>(listener) {
      @Override
      public void onMessage(Q message) {
        entry.begin((Message) message);
        super.onMessage(message);
      }

      @Override
      public void onCancel() {
        entry.end(Status.CANCELLED.withDescription("the caller cancelled the call"));
        super.onCancel();
      }
    };
  }

  /** What is known of one call so far. */
  private final class Entry {

    private final String method;
    private final RequiredPermission need;
    private final CallContext context;
    private volatile @Nullable Message request;
    private volatile @Nullable Message answer;
    private volatile @Nullable Message replaced;
    private boolean ended;

    Entry(String method, RequiredPermission need, CallContext context) {
      this.method = method;
      this.need = need;
      this.context = context;
    }

    /** The first message says what it is about; further ones bring contents. */
    void begin(Message message) {
      if (request == null) {
        request = message;
        if (need.dependsOnNamespace()) {
          RequestNamespaces.each(
              message,
              RequestNamespaces.ifNone(need),
              namespace -> replaced = before.apply(namespace).orElse(null));
        }
      }
    }

    synchronized void end(Status status) {
      Message asked = request;
      if (ended || asked == null || isOneShardsPart(asked)) {
        return;
      }
      ended = true;
      ObjectNode line =
          MAPPER
              .createObjectNode()
              .put("time", clock.instant().toString())
              .put("caller", context.caller())
              .put("address", context.address())
              .put("call", method);
      AuditRedaction redaction = new AuditRedaction();
      line.set("request", document(redaction.of(asked)));
      if (replaced != null) {
        line.set("before", document(redaction.of(replaced)));
      }
      if (status.isOk() && answer != null) {
        line.set("after", document(redaction.of(answer)));
      }
      line.put("outcome", status.getCode().name());
      if (!status.isOk()) {
        String description = status.getDescription();
        line.put("message", description == null ? null : redaction.of(description));
      }
      lines.accept(line.toString());
    }
  }

  private static boolean isOneShardsPart(Message request) {
    FieldDescriptor field = request.getDescriptorForType().findFieldByName(LOCAL_ONLY);
    return field != null && request.getField(field).equals(true);
  }

  private static JsonNode document(Message message) {
    Message.Builder shown = message.toBuilder();
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.getType() == FieldDescriptor.Type.BYTES) {
        shown.clearField(field);
      }
    }
    try {
      return MAPPER.readTree(PRINTER.print(shown));
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }
}
