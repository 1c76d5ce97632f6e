package org.tallyring.shardserver.engine;

import com.google.protobuf.ByteString;
import java.util.List;
import org.tallyring.shardserver.engine.state.KeySelection;
import org.tallyring.shardserver.engine.state.NamespaceCounts;

/**
 * The keys of a range that a deletion takes, or would take.
 *
 * @param examples some of them
 */
public record KeyMatches(int count, List<ByteString> examples) {

  /** The number of examples at most. */
  public static final int EXAMPLES = 10;

  static final KeyMatches NONE = new KeyMatches(0, List.of());

  static KeyMatches of(NamespaceCounts namespace, KeySelection keys) {
    return new KeyMatches(keys.size(), keys.examples(namespace.keys(), EXAMPLES));
  }
}
