package org.tallyring.kafka;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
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

  /**
   * Returns all increments of a record, always in the same order. By default it has at most one.
   */
  default List<Increment> readAll(ConsumerRecord<byte[], byte[]> message) {
    Increment increment = read(message);
    return increment == null ? List.of() : List.of(increment);
  }

  /**
   * As {@link #readAll(ConsumerRecord)}, for a mapping that learns from earlier records.
   *
   * @param state belongs to the record's partition. Its first 100 entries are committed with the
   *     offsets, and it is never rewound. Keys and values have up to 17 ASCII letters and digits.
   */
  default List<Increment> readAll(
      ConsumerRecord<byte[], byte[]> message, Map<String, String> state) {
    return readAll(message);
  }

  /** A mapping to any number of increments per record, such as the lines of an order. */
  static RecordReading ofAll(Function<ConsumerRecord<byte[], byte[]>, List<Increment>> mapping) {
    return withState((message, state) -> mapping.apply(message));
  }

  /**
   * As {@link #ofAll}, with the {@linkplain #readAll(ConsumerRecord, Map) state} of the partition.
   */
  static RecordReading withState(
      BiFunction<ConsumerRecord<byte[], byte[]>, Map<String, String>, List<Increment>> mapping) {
    return new RecordReading() {
      @Override
      public @Nullable Increment read(ConsumerRecord<byte[], byte[]> message) {
        return readAll(message).stream().findFirst().orElse(null);
      }

      @Override
      public List<Increment> readAll(ConsumerRecord<byte[], byte[]> message) {
        return readAll(message, new HashMap<>());
      }

      @Override
      public List<Increment> readAll(
          ConsumerRecord<byte[], byte[]> message, Map<String, String> state) {
        return mapping.apply(message, state);
      }
    };
  }
}
