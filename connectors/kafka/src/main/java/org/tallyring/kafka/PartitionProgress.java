package org.tallyring.kafka;

/**
 * How far a partition is read.
 *
 * @param partition the partition
 * @param position the offset of the next record to read
 * @param lag how many records come behind it; -1 if that is not known yet
 */
public record PartitionProgress(int partition, long position, long lag) {}
