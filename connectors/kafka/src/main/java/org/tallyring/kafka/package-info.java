/** Counts the records of Kafka topics. Start at {@link org.tallyring.kafka.TopicReader}. */
@NullMarked
package org.tallyring.kafka;

import org.jspecify.annotations.NullMarked;
