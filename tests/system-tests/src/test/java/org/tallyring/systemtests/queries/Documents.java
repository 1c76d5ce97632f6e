package org.tallyring.systemtests.queries;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Compares JSON documents field by field. */
final class Documents {

  static final ObjectMapper JSON = new ObjectMapper();

  /** Metadata that depends on the clock, on batching or on the plan, and free text. */
  private static final Pattern IGNORED =
      Pattern.compile(
          "(/compared)?/(window|bucket|time_zone|as_of|final|revision|ranges_total|ranges_included|note)");

  private Documents() {}

  /** One line for each field that differs, is missing or is unexpected. */
  static List<String> differences(Map<String, Object> expected, JsonNode actual) {
    Map<String, String> wanted = new TreeMap<>();
    Map<String, String> found = new TreeMap<>();
    flatten("", JSON.valueToTree(expected), wanted);
    flatten("", actual, found);
    found.remove("/unknown", "0");
    if (!expected.containsKey("end")) {
      found.remove("/end");
    }
    return Stream.concat(wanted.keySet().stream(), found.keySet().stream())
        .filter(path -> !Objects.equals(wanted.get(path), found.get(path)))
        .filter(path -> !IGNORED.matcher(path).matches())
        .distinct()
        .map(path -> path + " is " + found.get(path) + ", expected " + wanted.get(path))
        .toList();
  }

  private static void flatten(String path, JsonNode node, Map<String, String> fields) {
    if (path.equals("/unfiltered_metrics")) {
      node.forEach(metric -> fields.put(path + "/" + metric.asText(), "listed"));
    } else if (node.isArray()) {
      fields.put(path + "/length", Integer.toString(node.size()));
      for (int i = 0; i < node.size(); i++) {
        flatten(path + "/" + i, node.get(i), fields);
      }
    } else if (node.isObject()) {
      node.properties()
          .forEach(field -> flatten(path + "/" + field.getKey(), field.getValue(), fields));
    } else if (node.isNumber()) {
      fields.put(path, node.decimalValue().stripTrailingZeros().toPlainString());
    } else if (!node.isNull()) {
      fields.put(path, node.toString());
    }
  }
}
