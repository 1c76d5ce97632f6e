package org.tallyring.shardserver.journal.bookie;

/** Reports that ZooKeeper lacks metadata that a bookie's data depends on. */
final class StaleMetadataException extends IllegalStateException {

  private static final long serialVersionUID = 1L;

  StaleMetadataException(String bookie, String evidence) {
    super(
        "ZooKeeper's metadata is older than the data of bookie %s: %s. Running with it would overwrite"
                .formatted(bookie, evidence)
            + " or delete acknowledged increments. Stop all processes, put the newest copy of"
            + " ZooKeeper's data directory back, and start them again. If that copy is lost, restore a"
            + " backup into a new cluster (docs/guides/disaster-recovery.md)");
  }
}
