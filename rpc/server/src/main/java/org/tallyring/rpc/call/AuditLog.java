package org.tallyring.rpc.call;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.authorization.Role;

/**
 * Writes one JSON audit line per call that requires the admin role: caller, address, request,
 * previous namespace definition, response and outcome. Secrets, webhook URLs and snapshot contents
 * are omitted.
 */
public final class AuditLog {

  private static final JsonMapper MAPPER = new JsonMapper();

  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

  private final Function<String, Optional<? extends Message>> definitions;
  private final InstantSource clock;
  private final Consumer<String> lines;

  /**
   * Creates a log.
   *
   * @param definitions looks up a namespace's current definition; empty if it does not exist
   * @param lines receives each audit line
   */
  public AuditLog(
      Function<String, Optional<? extends Message>> definitions,
      InstantSource clock,
      Consumer<String> lines) {
    this.definitions = definitions;
    this.clock = clock;
    this.lines = lines;
  }

  /**
   * Runs the handler of the {@linkplain Call#current current call}, and logs its outcome.
   *
   * @param request the first message of a stream. Later ones only carry data
   * @param handler returns the last message that it sends; null if there is none
   */
  public <R extends @Nullable Message> R around(
      MethodDescriptor<?, ?> method, Message request, Supplier<R> handler) {
    RequiredPermission permission = MethodPolicies.of(method).permission();
    if (permission.role() != Role.ADMIN) {
      return handler.get();
    }
    Entry entry = new Entry(method, permission, request);
    R response;
    try {
      response = handler.get();
    } catch (RuntimeException | Error failure) {
      entry.end(Status.fromThrowable(failure), null);
      throw failure;
    }
    entry.end(Status.OK, response);
    return response;
  }

  /** The audit line of one call. */
  private final class Entry {
    private final String method;
    private final CallContext context = Call.current().origin();
    private final Message request;
    private @Nullable Message previous;

    Entry(MethodDescriptor<?, ?> method, RequiredPermission permission, Message request) {
      String name = method.getFullMethodName();
      this.method = name.substring(name.lastIndexOf('.') + 1);
      this.request = request;
      if (permission.dependsOnNamespace()) {
        RequestNamespaces.each(
            request,
            RequestNamespaces.fallback(permission),
            namespace -> previous = definitions.apply(namespace).orElse(null));
      }
    }

    void end(Status status, @Nullable Message response) {
      ObjectNode line =
          MAPPER
              .createObjectNode()
              .put("time", clock.instant().toString())
              .put("caller", context.caller())
              .put("address", context.address())
              .put("call", method);
      AuditRedaction redaction = new AuditRedaction();
      line.set("request", toJson(redaction.of(request)));
      if (previous != null) {
        line.set("before", toJson(redaction.of(previous)));
      }
      if (response != null) {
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
