package org.tallyring.kafka;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;

/** Maps Kafka records to increments. */
@FunctionalInterface
public interface RecordReading {

  /**
   * Returns the increment for a record, or null to skip the record. The mapping must be
   * deterministic, because a record may be read again. The group does not commit past the last
   * record that yielded an increment.
   */
  @Nullable Increment read(ConsumerRecord<byte[], byte[]> message);
}
