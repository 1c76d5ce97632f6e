package org.tallyring.kafka;

/**
 * The read position of a partition.
 *
 * @param partition the partition number
 * @param position the offset of the next record to read
 * @param lag the consumer lag in records; -1 if it is not known yet
 */
public record PartitionProgress(int partition, long position, long lag) {}
