package org.tallyring.rpc.call;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/** Removes secrets from the messages of one audit log line. Not thread-safe. */
final class AuditRedaction {
  /** A delivery failure may quote the URL. */
  private static final Set<String> SECRET_FIELDS =
      Set.of("tallyring.v1.Webhook.url", "tallyring.v1.WebhookState.failure");

  private final List<String> removed = new ArrayList<>();

  /** Returns the message without webhook URLs and signing secrets, at any depth. */
  Message of(Message message) {
    Message.Builder redacted = message.toBuilder();
    message
        .getAllFields()
        .forEach((field, value) -> {
          if (isSecret(field)) {
            removed.add(value.toString());
            redacted.clearField(field);
          } else if (value instanceof Message nested) {
            redacted.setField(field, of(nested));
          } else if (value instanceof List<?> elements && !field.isMapField()) {
            for (int i = 0; i < elements.size(); i++) {
              if (elements.get(i) instanceof Message element) {
                redacted.setRepeatedField(field, i, of(element));
              }
            }
          }
        });
    return redacted.build();
  }

  /** Returns an error message without the values removed so far, which it may quote. */
  String of(String text) {
    // Longest first, because one URL may be a prefix of another.
    removed.sort(Comparator.comparingInt(String::length).reversed());
    String redacted = text;
    for (String secret : removed) {
      redacted = redacted.replace(secret, "[redacted]");
    }
    return redacted;
  }

  private static boolean isSecret(FieldDescriptor field) {
    return field.getType() == FieldDescriptor.Type.STRING
        && (field.getName().contains("secret") || SECRET_FIELDS.contains(field.getFullName()));
  }
}
