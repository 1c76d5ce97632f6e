package org.tallyring.shardserver.clock;

import org.tallyring.shardserver.engine.time.JournalTime;

/** What a status needs of a range's {@link JournalTime}, for any thread. */
public record RangeTime(long millis, long returnedToMillis, long misdatedIncrements) {

  public static final RangeTime NONE = new RangeTime(0, 0, 0);

  public static RangeTime of(JournalTime time) {
    return new RangeTime(time.millis(), time.returnedToMillis(), time.misdatedIncrements());
  }
}
