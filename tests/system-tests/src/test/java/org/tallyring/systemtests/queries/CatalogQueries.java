package org.tallyring.systemtests.queries;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Splitter;
import com.google.common.collect.HashBasedTable;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Table;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.client.Attributes;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;

/**
 * Random products whose attributes change between their increments, and random queries of them,
 * each with the SQL that joins the increments to a table of the present attributes.
 */
final class CatalogQueries {
  static final String NAMESPACE = "catalog";

  /**
   * A REST path, the pointers of the cells in each element of an array, and the SQL of those cells.
   */
  record Case(String path, String array, List<String> pointers, String sql) {}

  /** Many shelves make a filter narrow enough for the index. */
  private static final ImmutableList<String> CATEGORIES =
      Stream.concat(
              Stream.of("home", "homeware", "home/kitchen", "home/kitchen/pans", "toys/a, b"),
              IntStream.range(0, 20).mapToObj(shelf -> "home/bath/" + shelf))
          .collect(ImmutableList.toImmutableList());

  private static final ImmutableList<String> TAGS = ImmutableList.of("sale", "new", "new/today");
  private static final int KEYS = 400;
  private static final Instant END = Instant.parse("2024-11-20T00:00:00Z");

  private final Random random;
  private final List<Fact> facts = new ArrayList<>();
  private final Table<String, String, List<String>> attributes = HashBasedTable.create();
  private final Set<String> keys = new TreeSet<>();

  CatalogQueries(Random random) {
    this.random = random;
  }

  static Map<String, Object> definition() {
    return Map.of(
        "name",
        NAMESPACE,
        "attributes",
        List.of("category", "tags", "in_stock"),
        "metrics",
        List.of(
            Map.of("name", "views", "labels", List.of("country")),
            "sales",
            Map.of("name", "best", "strategy", "max")));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String key() {
    return "p" + random.nextInt(KEYS);
  }

  /** Writes increments and attributes in turns, deletes a key, and loads the new state. */
  void change(TallyringClient client, Warehouse warehouse) throws SQLException {
    List<Attributes> updates = new ArrayList<>();
    for (int i = 0; i < 900; i++) {
      String metric = pick(List.of("views", "views", "sales", "best"));
      Fact fact =
          new Fact(
              metric,
              key(),
              END.minusSeconds(random.nextInt(6 * 86_400) + 1),
              pick(List.of(-1, 1, 1, 2, 3)),
              metric.equals("views") ? Map.of("country", pick(List.of("DE", "FR"))) : Map.of());
      client.record(
          metric.equals("best")
              ? Increment.builder(metric, fact.key())
                  .value(fact.delta())
                  .eventTime(fact.time())
                  .build()
              : fact.increment());
      facts.add(fact);
      keys.add(fact.key());
      updates.add(update(key()));
      if (updates.size() == 100) {
        client.setAttributes(updates);
        updates.clear();
      }
    }
    client.flush();
    String deleted = key();
    client.namespaces().deleteKeys(NAMESPACE, deleted);
    facts.removeIf(fact -> fact.key().equals(deleted));
    attributes.row(deleted).clear();
    keys.remove(deleted);

    warehouse.execute("DROP TABLE IF EXISTS facts");
    warehouse.load("facts", ZoneOffset.UTC, facts);
    StringJoiner rows = new StringJoiner(",");
    for (String key : keys) {
      for (String name : List.of("category", "tags", "in_stock")) {
        List<String> values = attributes.row(key).getOrDefault(name, List.of());
        (values.isEmpty() ? List.of("none") : values)
            .forEach(value -> rows.add("('%s','%s','%s')".formatted(key, name, value)));
      }
    }
    warehouse.execute(
        "CREATE OR REPLACE TABLE attributes AS FROM (VALUES " + rows + ") t(id, name, value)");
  }

  private Attributes update(String key) {
    String name = pick(List.of("category", "category", "tags", "in_stock"));
    List<String> values =
        random.nextInt(8) == 0
            ? List.of()
            : switch (name) {
              case "category" ->
                  List.of(
                      pick(CATEGORIES.subList(0, random.nextBoolean() ? 5 : CATEGORIES.size())));
              case "tags" -> TAGS.stream().filter(tag -> random.nextBoolean()).toList();
              default -> List.of(Boolean.toString(random.nextInt(4) > 0));
            };
    attributes.put(key, name, values);
    if (!values.isEmpty()) {
      keys.add(key);
    }
    return Attributes.of(key).set(name, values);
  }

  Case next() {
    String metric = pick(List.of("views", "views", "sales", "best"));
    String sum = metric.equals("best") ? "max(delta)" : "sum(delta)";
    String ranked = metric.equals("best") ? "true" : "sum(delta) <> 0";
    List<String> parameters = new ArrayList<>();
    String ofKeys = filters(parameters);
    String where = ofKeys + " AND metric = '" + metric + "'";
    if (random.nextBoolean()) {
      parameters.addAll(List.of("start=2024-11-16", "end=2024-11-19"));
      where += " AND t >= 1731715200 AND t < 1731974400";
    }
    if (metric.equals("views") && random.nextInt(3) == 0) {
      parameters.add("where=country=DE");
      where += " AND country = 'DE'";
    }
    String from = " FROM facts WHERE " + where;
    String direction = random.nextInt(4) == 0 ? "ASC" : "DESC";
    parameters.add("order=" + direction.toLowerCase(Locale.ROOT));
    boolean equalTies = random.nextInt(3) == 0;
    if (equalTies) {
      parameters.add("ties=equal");
    }
    String rank = "rank() OVER (%s ORDER BY n " + direction + (equalTies ? ")" : ", id)");
    String counts = "(SELECT id, " + sum + " AS n" + from + " GROUP BY id HAVING " + ranked + ")";
    String path =
        metric
            + "/%s?"
            + parameters.stream()
                .map(CatalogQueries::encoded)
                .collect(Collectors.joining("&"))
                .replace("%", "%%");
    String by = pick(List.of("category", "category:1", "category:2", "tags", "tags:1"));
    String groups =
        "(SELECT DISTINCT id, array_to_string(string_split(value, '/')[1:%s], '/') AS g FROM attributes WHERE name = '%s')"
            .formatted(
                by.contains(":") ? by.substring(by.length() - 1) : "9", by.replaceAll(":.", ""));
    String grouped = " FROM facts JOIN " + groups + " USING (id) WHERE " + where;
    List<String> item = List.of("/rank", "/id", "/count");
    String top =
        "SELECT " + rank.formatted("") + ", id, n FROM %s ORDER BY n " + direction + ", id";
    String named =
        Stream.generate(this::key).distinct().limit(12).collect(Collectors.joining("&key="));
    String listed =
        "(SELECT unnest(string_split('%1$s', '&key=')) AS id, generate_subscripts(string_split('%1$s', '&key='), 1) AS i)"
            .formatted(named);
    return switch (random.nextInt(metric.equals("best") ? 7 : 12)) {
      case 0 ->
          new Case(
              path.formatted("top-k") + "&k=15",
              "/items",
              item,
              top.replace("%s", counts) + " LIMIT 15");
      case 1 ->
          new Case(
              path.formatted("ranking") + "&offset=3&page_size=20",
              "/items",
              item,
              top.replace("%s", counts) + " LIMIT 20 OFFSET 3");
      case 2 ->
          new Case(
              path.formatted("top-k") + "&k=6&by=" + by,
              "/rows",
              List.of("/value", "/count"),
              "SELECT g, "
                  + sum
                  + " AS n"
                  + grouped
                  + " GROUP BY g HAVING "
                  + ranked
                  + " ORDER BY n "
                  + direction
                  + ", g LIMIT 6");
      case 3 ->
          new Case(
              path.formatted("top-k") + "&k=2&by=" + by + ",key",
              "/rows/*/items",
              List.of("../value", "/rank", "/id", "/count"),
              "SELECT g, "
                  + rank.formatted("PARTITION BY g")
                  + ", id, n FROM (SELECT g, id, "
                  + sum
                  + " AS n"
                  + grouped
                  + " GROUP BY g, id HAVING "
                  + ranked
                  + ") QUALIFY row_number() OVER (PARTITION BY g ORDER BY n "
                  + direction
                  + ", id) <= 2");
      case 4 ->
          new Case(
              path.formatted("ranks") + "&key=" + named,
              "/items",
              List.of("/key", "/rank"),
              "SELECT id, coalesce(r, 0) FROM "
                  + listed
                  + " LEFT JOIN (SELECT id, "
                  + rank.formatted("")
                  + " AS r FROM "
                  + counts
                  + ") USING (id) ORDER BY i");
      case 5, 6 -> {
        String name = pick(List.of("category", "tags"));
        boolean allLevels = random.nextBoolean();
        String paths =
            "(SELECT DISTINCT id, array_to_string(string_split(value, '/')[1:level], '/') AS g FROM attributes, range(%s, 4) l(level) WHERE name = '"
                + name
                + "' AND value <> 'none')";
        String members =
            "(SELECT id, g, "
                + rank.formatted("PARTITION BY g")
                + " AS r FROM "
                + counts
                + " JOIN "
                + paths.formatted(1)
                + " USING (id))";
        yield new Case(
            path.formatted("ranks")
                + "&within="
                + name
                + (allLevels ? "&levels=all" : "")
                + "&key="
                + named,
            "/items/*/within",
            List.of("../key", "/value", "/rank", "/total"),
            "WITH m AS "
                + members
                + " SELECT id, g, coalesce(r, 0), (SELECT count(*) FROM m o WHERE o.g = p.g) FROM "
                + listed
                + " JOIN "
                + paths.formatted(allLevels ? 1 : 3)
                + " p USING (id) LEFT JOIN m USING (id, g)");
      }
      case 7 ->
          new Case(
              path.formatted("top-k") + "&k=1000&zeros=true",
              "/items",
              item,
              top.replace(
                  "%s",
                  "(SELECT id, coalesce(n, 0) AS n FROM (SELECT DISTINCT id FROM attributes WHERE "
                      + ofKeys
                      + ") LEFT JOIN "
                      + counts
                      + " USING (id))"));
      case 8 ->
          new Case(
              path.formatted("total") + "&keys=true",
              "",
              List.of("/total", "/keys"),
              "SELECT coalesce(sum(n), 0), count(*) FROM " + counts);
      case 9 ->
          new Case(
              path.formatted("top-k") + "&k=1&by=" + by,
              "",
              List.of("/total", "/others"),
              "WITH v AS (SELECT sum(delta) AS n"
                  + grouped
                  + " GROUP BY g HAVING n <> 0) SELECT (SELECT coalesce(sum(delta), 0)"
                  + from
                  + "), coalesce(sum(n) - "
                  + (direction.equals("ASC") ? "min" : "max")
                  + "(n), 0) FROM v");
      case 10 ->
          new Case(
              path.formatted("top-k") + "&k=15&where=" + metric + "%3E1&show=in_stock",
              "/items",
              List.of("/id", "/count", "/attributes/in_stock/0"),
              "SELECT id, n, replace(value, 'none', '') FROM "
                  + counts
                  + " JOIN attributes USING (id) WHERE name = 'in_stock' AND n > 1 ORDER BY n "
                  + direction
                  + ", id LIMIT 15");
      default -> {
        String other = metric.equals("views") ? "country" : "in_stock";
        yield new Case(
            path.formatted("total") + "&by=" + other + "," + by,
            "/rows/*",
            List.of("/values/" + other, "/values/" + by, "/count"),
            "SELECT "
                + other
                + ", g, sum(delta)"
                + grouped.replace(
                    " WHERE " + where,
                    " JOIN (SELECT id, value AS in_stock FROM attributes WHERE name = 'in_stock') USING (id) WHERE "
                        + where)
                + " GROUP BY ALL HAVING sum(delta) <> 0");
      }
    };
  }

  /** Adds up to two attribute filters, and returns their SQL. */
  private String filters(List<String> parameters) {
    StringJoiner sql = new StringJoiner(" AND ").add("true");
    for (int i = random.nextInt(3); i > 0; i--) {
      String name = pick(List.of("category", "category", "tags", "in_stock"));
      List<String> values =
          switch (name) {
            case "category" -> CATEGORIES.subList(0, 8);
            case "tags" -> TAGS;
            default -> List.of("true", "false");
          };
      String value = pick(values);
      String other = random.nextBoolean() ? "none" : pick(values);
      String having = " IN (SELECT id FROM attributes WHERE name = '" + name + "' AND ";
      String either = "value IN ('%s', '%s'))".formatted(value, other);
      String list = " (\"%s\",\"%s\")".formatted(value, other);
      List<String> filter =
          pick(
              List.of(
                  List.of("=" + value, "id" + having + "value = '" + value + "')"),
                  List.of("!=" + value, "id NOT" + having + "value = '" + value + "')"),
                  List.of(" in" + list, "id" + having + either),
                  List.of(" not in" + list, "id NOT" + having + either),
                  List.of(
                      " under " + value,
                      "id" + having + "starts_with(value || '/', '" + value + "/'))")));
      parameters.add("where=" + name + filter.get(0));
      sql.add(filter.get(1));
    }
    return sql.toString();
  }

  private static String encoded(String parameter) {
    return URLEncoder.encode(parameter, StandardCharsets.UTF_8).replaceFirst("%3D", "=");
  }

  /**
   * The cells of a response. An array with {@code /*} has no order, and may be nested in another.
   */
  static List<List<String>> cells(Case query, JsonNode document) {
    List<String> levels = Splitter.on("/*").splitToList(query.array());
    JsonNode outer = document.at(levels.getFirst());
    List<List<String>> rows = new ArrayList<>();
    for (JsonNode parent : outer.isArray() ? outer : List.of(outer)) {
      JsonNode inner = parent.at(levels.size() == 1 ? "" : levels.getLast());
      for (JsonNode row : inner.isArray() ? inner : List.of(inner)) {
        rows.add(
            query.pointers().stream()
                .map(pointer ->
                    pointer.startsWith("..") ? parent.at(pointer.substring(2)) : row.at(pointer))
                .map(JsonNode::asText)
                .toList());
      }
    }
    return ordered(query, rows);
  }

  static List<List<String>> ordered(Case query, List<List<String>> rows) {
    return query.array().contains("*")
        ? rows.stream().sorted(Comparator.comparing(List::toString)).toList()
        : rows;
  }
}
