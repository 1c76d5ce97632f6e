package org.tallyring.systemtests.queries;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * A generated query for the ranks of several keys.
 *
 * @param ranking a rank query without a key
 */
record SeveralRanks(QuerySpec ranking, List<String> keys) {

  /** The fields of a rank's document that describe its key. */
  private static final Set<String> OF_KEY = Set.of("rank", "count", "score", "included");

  /** Takes the options of a rank query. The keys include an unknown one and a repeated one. */
  static SeveralRanks draw(QuerySpec rank, Random random) {
    List<String> keys = new ArrayList<>();
    random.ints(4, 0, Shop.KEYS.size()).forEach(index -> keys.add(Shop.KEYS.get(index)));
    keys.addAll(List.of("never counted", keys.get(0)));
    Collections.shuffle(keys, random);
    Map<String, String> options = new TreeMap<>(rank.options());
    options.remove("neighbors");
    return new SeveralRanks(with(rank, "", options), keys);
  }

  private static QuerySpec with(QuerySpec query, String key, Map<String, String> options) {
    return new QuerySpec(
        query.shop(), "rank", query.metric(), key, query.time(), query.where(), options);
  }

  /** The rank query of each key. */
  List<QuerySpec> ownQueries() {
    return keys.stream().distinct().map(key -> with(ranking, key, ranking.options())).toList();
  }

  /** Builds the expected document from those of the {@link #ownQueries}, by key. */
  Map<String, Object> combine(Map<String, Map<String, Object>> documents) {
    Map<String, Object> all = select(Objects.requireNonNull(documents.get(keys.get(0))), false);
    all.keySet().removeAll(Set.of("id", "above", "below"));
    List<Map<String, Object>> items = new ArrayList<>();
    for (String key : keys) {
      Map<String, Object> item = select(Objects.requireNonNull(documents.get(key)), true);
      item.put("key", key);
      items.add(item);
    }
    all.put("items", items);
    return all;
  }

  /** The fields that describe the key, or else the others, for both times. */
  private static Map<String, Object> select(Map<?, ?> document, boolean ofKey) {
    Map<String, Object> fields = new HashMap<>();
    document.forEach((name, value) -> {
      if (name.equals("compared") && value instanceof Map<?, ?> compared) {
        fields.put("compared", select(compared, ofKey));
      } else if (OF_KEY.contains(name.toString()) == ofKey) {
        fields.put(name.toString(), value);
      }
    });
    return fields;
  }
}
