package org.tallyring.access;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.function.Consumer;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordStreamRequest;

/** Finds out which namespaces a message is about. */
final class RequestNamespaces {

  private RequestNamespaces() {}

  /**
   * Tells each namespace that a message is about.
   *
   * @param ifNone what is told where the message names none
   */
  static void each(Object message, String ifNone, Consumer<String> namespace) {
    if (message instanceof RecordStreamRequest request) {
      namespace.accept(named(request.getBatch().getNamespace(), ifNone));
      request.getTogetherList().forEach(more -> each(more, ifNone, namespace));
    } else {
      namespace.accept(named(ofField((Message) message), ifNone));
    }
  }

  private static String named(String namespace, String ifNone) {
    return namespace.isEmpty() ? ifNone : namespace;
  }

  private static String ofField(Message message) {
    FieldDescriptor field = message.getDescriptorForType().findFieldByName("namespace");
    if (field == null) {
      field = message.getDescriptorForType().findFieldByName("name");
    }
    Object value = message.getField(field);
    return value instanceof NamespaceDefinition defined ? defined.getName() : value.toString();
  }

  /** What a message without a namespace is about. */
  static String ifNone(RequiredPermission need) {
    return need.where() == RequiredPermission.Where.NAMESPACE_OR_ALL
        ? Grant.EVERYWHERE
        : Namespaces.DEFAULT;
  }
}
