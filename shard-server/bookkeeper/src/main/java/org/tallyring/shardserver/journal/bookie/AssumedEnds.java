package org.tallyring.shardserver.journal.bookie;

import java.util.List;
import java.util.Optional;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.net.BookieId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects the double fault in which a stale bookie ended a ledger while the other replica was down.
 * That bookie records the end that it assumed, and the other compares it when it returns. The
 * metadata alone would not do, because a shared ledger is deleted right after its recovery.
 */
final class AssumedEnds {

  private static final Logger log = LoggerFactory.getLogger(AssumedEnds.class);

  private final ReplicaFindings findings;
  private final ListedLedgers listed;
  private final LocalReplicas local;

  AssumedEnds(ReplicaFindings findings, ListedLedgers listed, LocalReplicas local) {
    this.findings = findings;
    this.listed = listed;
    this.local = local;
  }

  /** Records that this bookie will deny the entry {@code end} without having asked a peer. */
  void record(long ledgerId, long end, BookieId absent) throws Exception {
    findings.about(absent).put(ReplicaFindings.ASSUMED_END + ledgerId, Long.toString(end));
    log.info(
        "Ledger {} is recovered without bookie {}, which will verify its end when it returns",
        ledgerId,
        absent);
  }

  /**
   * Verifies the ends that peers have assumed.
   *
   * @param names this bookie's findings
   * @param accepted whether to forget the losses among them
   * @return the number of ledgers that have lost acknowledged entries
   */
  int verify(List<String> names, boolean accepted) throws Exception {
    int lost = 0;
    for (String name : names) {
      if (name.startsWith(ReplicaFindings.LOST) && accepted) {
        findings.remove(name);
      } else if (name.startsWith(ReplicaFindings.LOST)
          || (name.startsWith(ReplicaFindings.ASSUMED_END) && hasLostEntries(name))) {
        lost++;
      }
    }
    return lost;
  }

  private boolean hasLostEntries(String name) throws Exception {
    long ledgerId = Long.parseLong(name.substring(ReplicaFindings.ASSUMED_END.length()));
    Optional<LedgerMetadata> ledger = listed.read(ledgerId);
    if (ledger.isPresent() && !ledger.get().isClosed()) {
      return false;
    }
    long end =
        ledger.isPresent()
            ? ledger.get().getLastEntryId() + 1
            : Long.parseLong(findings.read(name).join());
    long acknowledged = local.lastAcknowledged(ledgerId);
    if (acknowledged >= end) {
      log.error(
          "Acknowledged data is lost: entries {} to {} of ledger {}. It was recovered from a stale"
              + " disk while this bookie was down",
          end,
          acknowledged,
          ledgerId);
      findings.put(ReplicaFindings.LOST + ledgerId, "");
    } else if (local.inspect(ledgerId, end).condition() == LocalReplicas.Condition.INTACT) {
      log.warn(
          "Ledger {} was recovered without its last writes while this bookie was down. They"
              + " were unacknowledged, unless another bookie's disk was rolled back",
          ledgerId);
    }
    findings.remove(name);
    return acknowledged >= end;
  }
}
