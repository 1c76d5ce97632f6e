package org.tallyring.client;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.tallyring.proto.v1.AnswerLabel;

/**
 * The order in which reads try the bootstrap servers. A server moves to the end when it fails or
 * lacks ranges: a partitioned aggregator still responds, so no probe would avoid it. Thread-safe.
 */
final class ServerOrder {

  private volatile List<String> demoted = List.of();

  /** The current order. Later demotions do not affect it, so that retries visit every server. */
  Comparator<String> snapshot() {
    return Comparator.comparingInt(demoted::indexOf);
  }

  synchronized void demote(String address) {
    demoted =
        Stream.concat(demoted.stream().filter(other -> !other.equals(address)), Stream.of(address))
            .toList();
  }

  /** Whether a response has metadata that reports missing ranges. */
  static boolean lacksRanges(Object response) {
    if (!(response instanceof Message message)) {
      return false;
    }
    FieldDescriptor field = message.getDescriptorForType().findFieldByName("label");
    return field != null
        && message.getField(field) instanceof AnswerLabel label
        && label.getRangesIncluded() < label.getRangesTotal();
  }
}
