package org.tallyring.shardserver.peer;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import org.jspecify.annotations.Nullable;

/**
 * Reads and sets the field {@code local_only}. It marks a request that a shard has routed, so that
 * its receiver neither routes nor audits it again. Handlers never see the difference.
 *
 * <p>The field is in public messages, because a shard of 0.10.0 sends and expects it there.
 */
public final class LocalOnly {

  private LocalOnly() {}

  public static boolean isSet(Message request) {
    FieldDescriptor field = fieldOf(request);
    return field != null && request.getField(field).equals(true);
  }

  /** Marks a request, if it has the field. */
  @SuppressWarnings("unchecked") // A builder builds the type that it came from.
  public static <Q extends Message> Q set(Q request) {
    FieldDescriptor field = fieldOf(request);
    return field == null ? request : (Q) request.toBuilder().setField(field, true).build();
  }

  private static @Nullable FieldDescriptor fieldOf(Message request) {
    return request.getDescriptorForType().findFieldByName("local_only");
  }
}
