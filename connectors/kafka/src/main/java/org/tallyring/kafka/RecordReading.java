package org.tallyring.kafka;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;

/** Makes increments of records. */
@FunctionalInterface
public interface RecordReading {

  /**
   * The increment that a record means; null if it means none, and is left out. A record is always
   * read in the same way: whether it counts must not depend on when it is read. The group does not
   * commit past the last record that meant an increment.
   */
  @Nullable Increment read(ConsumerRecord<byte[], byte[]> message);
}
