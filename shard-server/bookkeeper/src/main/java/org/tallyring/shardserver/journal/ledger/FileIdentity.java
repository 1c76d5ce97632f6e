package org.tallyring.shardserver.journal.ledger;

import com.google.common.primitives.Longs;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.apache.bookkeeper.client.LedgerMetadataBuilder;
import org.apache.bookkeeper.client.api.BKException;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.meta.LedgerManager;
import org.apache.bookkeeper.versioning.Versioned;
import org.tallyring.proto.v1.HistoryFile;

/**
 * Identifies a history file by a random token in its ledger's custom metadata. BookKeeper's own
 * creation token does not survive closing the ledger.
 *
 * <p>The token is assigned on first use, which covers the files of every release. The ledger is
 * closed by then, so equal tokens mean equal content, even in two copies of a data directory.
 */
final class FileIdentity {

  private static final String TOKEN = "token";

  private FileIdentity() {}

  /** Blocks. Concurrent callers get the same result. */
  static HistoryFile of(LedgerManager ledgers, long file) {
    while (true) {
      Versioned<LedgerMetadata> stored = BlockingLedger.await(ledgers.readLedgerMetadata(file));
      LedgerMetadata ledger = stored.getValue();
      if (!ledger.isClosed()) {
        throw new IllegalStateException("it is still being written");
      }
      byte[] token = ledger.getCustomMetadata().get(TOKEN);
      if (token != null) {
        return HistoryFile.newBuilder()
            .setId(file)
            .setToken(Longs.fromByteArray(token))
            .setBytes(ledger.getLength())
            .build();
      }
      try {
        BlockingLedger.await(
            ledgers.writeLedgerMetadata(file, withToken(ledger), stored.getVersion()));
      } catch (CompletionException e) {
        if (Ledgers.code(e) != BKException.Code.MetadataVersionException) {
          throw e;
        }
      }
    }
  }

  private static LedgerMetadata withToken(LedgerMetadata ledger) {
    Map<String, byte[]> labels = new HashMap<>(ledger.getCustomMetadata());
    labels.put(TOKEN, Longs.toByteArray(new SecureRandom().nextLong()));
    return LedgerMetadataBuilder.from(ledger).withCustomMetadata(labels).build();
  }
}
