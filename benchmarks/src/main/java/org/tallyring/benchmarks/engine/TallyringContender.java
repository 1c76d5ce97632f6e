package org.tallyring.benchmarks.engine;

import com.google.protobuf.ByteString;
import java.util.List;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.query.PublishedRanking;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;

/** One range's engine, which holds all keys. */
final class TallyringContender implements Contender {

  private static final int CHUNK_BYTES = 1 << 20;

  private final RangeEngine engine = new RangeEngine(0);

  @Override
  public String name() {
    return "tallyring";
  }

  @Override
  public void apply(byte[] batch, long timeMillis) {
    engine.apply(JournalEntries.of(ByteString.copyFrom(batch), timeMillis));
  }

  @Override
  public long rank(long timeMillis) {
    List<PublishedRanking> rankings = engine.reads().publish(timeMillis, K).rankings();
    return rankings.get(rankings.size() - 1).ranking().count(0);
  }

  @Override
  public Runnable snapshot() {
    CapturedSnapshot cut = engine.snapshots().capture(CHUNK_BYTES);
    return cut::write;
  }
}
