package org.tallyring.shardserver.engine.bucket;

/**
 * The approximate heap size of a range's state.
 *
 * @param bytes keys, counts, event ids and sessions
 * @param renewedBytes the part that will be allocated again without any new key: the newest minute,
 *     hour, day and month, whose successors existing keys will fill
 */
public record StateSize(long bytes, long renewedBytes) {

  public static final StateSize NONE = new StateSize(0, 0);

  public StateSize plus(StateSize other) {
    return new StateSize(bytes + other.bytes, renewedBytes + other.renewedBytes);
  }

  public StateSize minus(StateSize other) {
    return new StateSize(bytes - other.bytes, renewedBytes - other.renewedBytes);
  }
}
