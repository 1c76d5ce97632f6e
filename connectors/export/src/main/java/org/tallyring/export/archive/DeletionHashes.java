package org.tallyring.export.archive;

import com.google.common.hash.Hashing;
import org.tallyring.proto.internal.v1.ArchivedChange;

/**
 * Identifies deleted keys and prefixes without naming them.
 *
 * @param archive the archive's id, which salts the hashes
 */
record DeletionHashes(String archive) {

  String ofKey(String key) {
    return hash("/key/" + key);
  }

  String ofPrefix(String prefix) {
    return hash("/prefix/" + prefix);
  }

  /** Adds the hashes of a change's keys and prefix, unless it has them. */
  void addTo(ArchivedChange.Builder change) {
    if (change.getHashesCount() == 0) {
      change.getKeysList().forEach(key -> change.addHashes(ofKey(key)));
      if (!change.getPrefix().isEmpty()) {
        change.addHashes(ofPrefix(change.getPrefix())).setPrefixLength(change.getPrefix().length());
      }
    }
  }

  private String hash(String text) {
    return Hashing.sha256().hashUnencodedChars(archive + text).toString();
  }
}
