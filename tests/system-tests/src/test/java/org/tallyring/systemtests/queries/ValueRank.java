package org.tallyring.systemtests.queries;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The rank of one label value, with one neighbor on each side.
 *
 * @param rows the expected rows of the ranking
 */
record ValueRank(QuerySpec ranking, List<?> rows, String value) {

  /** The fields of the document that a row of the ranking determines. */
  private static final Set<String> OF_ROW = Set.of("rank", "count", "score", "included");

  QuerySpec query() {
    Map<String, String> options = new TreeMap<>(ranking.options());
    options.remove("page_size");
    options.putAll(Map.of("value", value, "neighbors", "1"));
    return new QuerySpec(
        ranking.shop(), "rank", ranking.metric(), "", ranking.time(), ranking.where(), options);
  }

  private int position() {
    return rows.stream().<Object>map(row -> ((Map<?, ?>) row).get("value")).toList().indexOf(value);
  }

  Map<String, Object> expected() {
    int own = position();
    Map<String, Object> fields =
        own < 0 ? new HashMap<>(Map.of("value", value, "rank", 0)) : copy(rows.get(own));
    fields.put("total", rows.size());
    fields.put("above", neighbor(own - 1));
    fields.put("below", neighbor(own < 0 ? -1 : own + 1));
    return fields;
  }

  private List<Map<String, Object>> neighbor(int position) {
    if (position < 0 || position >= rows.size()) {
      return List.of();
    }
    Map<String, Object> row = copy(rows.get(position));
    row.remove("compared");
    return List.of(row);
  }

  private static Map<String, Object> copy(Object row) {
    Map<String, Object> fields = new HashMap<>();
    ((Map<?, ?>) row).forEach((name, field) -> fields.put(name.toString(), field));
    return fields;
  }

  /** Drops the metadata, and the counts of a value that the ranking does not list. */
  JsonNode comparable(JsonNode document) {
    if (document.has("reason")) {
      return document;
    }
    if (document.path("compared") instanceof ObjectNode compared) {
      compared.retain(OF_ROW);
    }
    return ((ObjectNode) document).retain(expected().keySet());
  }
}
