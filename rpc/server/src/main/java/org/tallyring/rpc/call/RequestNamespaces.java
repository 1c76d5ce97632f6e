package org.tallyring.rpc.call;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.rpc.authorization.RequiredPermission;

/** Extracts the namespaces that a request addresses. */
final class RequestNamespaces {

  private static final Map<Descriptor, FieldDescriptor> FIELDS = new ConcurrentHashMap<>();

  private RequestNamespaces() {}

  /**
   * Passes each namespace of a request to a consumer.
   *
   * @param fallback used where the request names none
   */
  static void each(Object message, String fallback, Consumer<String> namespace) {
    if (message instanceof RecordStreamRequest request) {
      namespace.accept(orFallback(request.getBatch().getNamespace(), fallback));
      request.getTogetherList().forEach(more -> each(more, fallback, namespace));
    } else {
      namespace.accept(orFallback(ofField((Message) message), fallback));
    }
  }

  /** Returns the namespace of a unary request. */
  static String of(Object message) {
    return orFallback(ofField((Message) message), Namespaces.DEFAULT);
  }

  private static String orFallback(String namespace, String fallback) {
    return namespace.isEmpty() ? fallback : namespace;
  }

  private static String ofField(Message message) {
    Object value =
        message.getField(
            FIELDS.computeIfAbsent(message.getDescriptorForType(), RequestNamespaces::fieldOf));
    return value instanceof NamespaceDefinition defined ? defined.getName() : value.toString();
  }

  private static FieldDescriptor fieldOf(Descriptor type) {
    FieldDescriptor field = type.findFieldByName("namespace");
    return field != null ? field : type.findFieldByName("name");
  }

  /** Returns the namespace to check for a request that names none. */
  static String fallback(RequiredPermission permission) {
    return permission.scope() == RequiredPermission.Scope.NAMESPACE_OR_ALL
        ? Grant.EVERYWHERE
        : Namespaces.DEFAULT;
  }
}
