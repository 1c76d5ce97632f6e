package org.tallyring.shardserver.engine;

import com.google.protobuf.ByteString;
import java.util.List;
import org.tallyring.shardserver.engine.state.KeySelection;
import org.tallyring.shardserver.engine.state.NamespaceCounts;

/**
 * The keys of a range that a deletion removes, or would remove.
 *
 * @param examples up to {@link #EXAMPLES} of the keys
 */
public record KeyMatches(int count, List<ByteString> examples) {

  public static final int EXAMPLES = 10;

  static final KeyMatches NONE = new KeyMatches(0, List.of());

  static KeyMatches of(NamespaceCounts namespace, KeySelection keys) {
    return new KeyMatches(keys.size(), keys.examples(namespace.keys(), EXAMPLES));
  }
}
