package org.tallyring.shardserver.journal.bookie;

import java.util.HashMap;
import java.util.Map;
import org.apache.bookkeeper.client.LedgerMetadataBuilder;
import org.apache.bookkeeper.client.api.LedgerMetadata;

/**
 * The mark on a ledger whose missing entries the operator has discarded. Without it, bookies report
 * them as damage, and a range whose journal has a gap does not open.
 */
public final class AcceptedLoss {

  private static final String KEY = "accepted-loss";

  private AcceptedLoss() {}

  public static boolean isMarked(LedgerMetadata ledger) {
    return ledger.getCustomMetadata().containsKey(KEY);
  }

  static LedgerMetadata marked(LedgerMetadata ledger) {
    Map<String, byte[]> labels = new HashMap<>(ledger.getCustomMetadata());
    labels.put(KEY, new byte[] {1});
    return LedgerMetadataBuilder.from(ledger).withCustomMetadata(labels).build();
  }
}
