package org.tallyring.query.text;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Converts a report to a JSON document with the fields of its message, for REST and the CLI. Unlike
 * in protobuf's JSON, 64-bit integers stay numbers.
 */
public final class MessageDocument {

  private MessageDocument() {}

  /** Omits the optional fields that are unset. */
  public static Map<String, Object> of(Message message) {
    Map<String, Object> document = new LinkedHashMap<>();
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (!field.hasPresence() || message.hasField(field)) {
        document.put(field.getName(), value(message.getField(field)));
      }
    }
    return document;
  }

  private static Object value(Object field) {
    if (field instanceof List<?> rows) {
      return rows.stream().map(MessageDocument::value).toList();
    }
    return field instanceof Message nested ? of(nested) : field;
  }
}
