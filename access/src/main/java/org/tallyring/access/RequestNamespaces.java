package org.tallyring.access;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.function.Consumer;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordStreamRequest;

/** Extracts the namespaces that a request addresses. */
public final class RequestNamespaces {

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
  public static String of(Object message) {
    return orFallback(ofField((Message) message), Namespaces.DEFAULT);
  }

  private static String orFallback(String namespace, String fallback) {
    return namespace.isEmpty() ? fallback : namespace;
  }

  private static String ofField(Message message) {
    FieldDescriptor field = message.getDescriptorForType().findFieldByName("namespace");
    if (field == null) {
      field = message.getDescriptorForType().findFieldByName("name");
    }
    Object value = message.getField(field);
    return value instanceof NamespaceDefinition defined ? defined.getName() : value.toString();
  }

  /** Returns the namespace to check for a request that names none. */
  static String fallback(RequiredPermission permission) {
    return permission.scope() == RequiredPermission.Scope.NAMESPACE_OR_ALL
        ? Grant.EVERYWHERE
        : Namespaces.DEFAULT;
  }
}
