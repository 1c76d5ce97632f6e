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
import io.grpc.MethodDescriptor;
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
import org.tallyring.proto.call.DirectMethods;

/**
 * Writes one JSON audit line per call that requires the admin role: caller, address, request,
 * previous namespace definition, response and outcome. Secrets, webhook URLs and snapshot contents
 * are omitted.
 */
public final class AuditInterceptor implements ServerInterceptor {

  private static final JsonMapper MAPPER = new JsonMapper();

  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

  /** Marks a shard-to-shard request that is part of a call that is already audited. */
  private static final String LOCAL_ONLY = "local_only";

  private final Function<String, Optional<? extends Message>> definitions;
  private final InstantSource clock;
  private final Consumer<String> lines;

  /**
   * Creates an interceptor, which must run behind the {@link Gate}.
   *
   * @param definitions looks up a namespace's current definition; empty if it does not exist
   * @param lines receives each audit line
   */
  public AuditInterceptor(
      Function<String, Optional<? extends Message>> definitions,
      InstantSource clock,
      Consumer<String> lines) {
    this.definitions = definitions;
    this.clock = clock;
    this.lines = lines;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Call gated = Call.current();
    RequiredPermission permission = gated.policy().permission();
    if (permission.role() != Role.ADMIN) {
      return next.startCall(call, headers);
    }
    Entry entry = new Entry(call.getMethodDescriptor(), permission, gated.origin());
    ServerCall.Listener<Q> listener =
        next.startCall(
            new SimpleForwardingServerCall<>(call) {
              @Override
              public void sendMessage(R message) {
                entry.response = (Message) message;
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

  /** Audits a method that the aggregator in this process calls for its {@link Call#current}. */
  public <Q, R> DirectMethods.Handler<Q, R> around(
      MethodDescriptor<Q, R> method, DirectMethods.Handler<Q, R> handler) {
    RequiredPermission permission = MethodPolicies.of(method).permission();
    if (permission.role() != Role.ADMIN) {
      return handler;
    }
    return (request, deadline, cancelled) -> {
      Entry entry = new Entry(method, permission, Call.current().origin());
      entry.begin((Message) request);
      return handler
          .start(request, deadline, cancelled)
          .whenComplete((response, failure) -> {
            entry.response = (Message) response;
            entry.end(failure == null ? Status.OK : Status.fromThrowable(failure));
          });
    };
  }

  /** Collects the audit line of one call. */
  private final class Entry {

    private final String method;
    private final RequiredPermission permission;
    private final CallContext context;
    private volatile @Nullable Message request;
    private volatile @Nullable Message response;
    private volatile @Nullable Message previous;
    private boolean ended;

    Entry(MethodDescriptor<?, ?> method, RequiredPermission permission, CallContext context) {
      String name = method.getFullMethodName();
      this.method = name.substring(name.lastIndexOf('.') + 1);
      this.permission = permission;
      this.context = context;
    }

    /** Records the first message, which describes the request. Later ones only carry data. */
    void begin(Message message) {
      if (request == null) {
        request = message;
        if (permission.dependsOnNamespace()) {
          RequestNamespaces.each(
              message,
              RequestNamespaces.fallback(permission),
              namespace -> previous = definitions.apply(namespace).orElse(null));
        }
      }
    }

    synchronized void end(Status status) {
      Message received = request;
      if (ended || received == null || isLocalOnly(received)) {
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
      line.set("request", toJson(redaction.of(received)));
      if (previous != null) {
        line.set("before", toJson(redaction.of(previous)));
      }
      if (status.isOk() && response != null) {
        line.set("after", toJson(redaction.of(response)));
      }
      line.put("outcome", status.getCode().name());
      if (!status.isOk()) {
        String description = status.getDescription();
        line.put("message", description == null ? null : redaction.of(description));
      }
      lines.accept(line.toString());
    }
  }

  private static boolean isLocalOnly(Message request) {
    FieldDescriptor field = request.getDescriptorForType().findFieldByName(LOCAL_ONLY);
    return field != null && request.getField(field).equals(true);
  }

  private static JsonNode toJson(Message message) {
    Message.Builder withoutBytes = message.toBuilder();
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.getType() == FieldDescriptor.Type.BYTES) {
        withoutBytes.clearField(field);
      }
    }
    try {
      return MAPPER.readTree(PRINTER.print(withoutBytes));
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }
}
