package org.tallyring.systemtests;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generated orders with line items, one mapping of them, and its result by DuckDB. */
final class Orders {
  private static final List<Map.Entry<String, String>> MAPPING =
      List.of(
          Map.entry("key", "items.sku"),
          Map.entry("time", "at"),
          Map.entry("label", "country"),
          Map.entry("where", "status!=cancelled"),
          Map.entry("amount", "lines"),
          Map.entry("amount", "units=items.qty"),
          Map.entry("amount", "revenue=items.qty*(items.price-discount)"));

  private final List<String> lines = new ArrayList<>();
  private final Path file;

  /** An order can have a key twice, and amounts can be 0 or negative. */
  Orders(Random random, Path directory) throws IOException {
    for (int order = 0; order < 300; order++) {
      String items =
          Stream.generate(() ->
                  "{'sku':'p%d','qty':%d,'price':%d.%d9}"
                      .formatted(
                          random.nextInt(8),
                          random.nextInt(-1, 5),
                          random.nextInt(50),
                          random.nextInt(10)))
              .limit(random.nextInt(1, 5))
              .collect(Collectors.joining(","));
      lines.add(
          "{'at':'2026-01-%dT10:00:00Z','country':'%s','status':'%s','discount':0.%d,'items':[%s]}"
              .formatted(
                  random.nextInt(10, 29),
                  random.nextBoolean() ? "DE" : "FR",
                  random.nextInt(8) == 0 ? "cancelled" : "paid",
                  random.nextInt(3),
                  items)
              .replace('\'', '"'));
    }
    file = Files.write(directory.resolve("orders.jsonl"), lines);
  }

  List<String> lines() {
    return lines;
  }

  Path file() {
    return file;
  }

  static String definition(String namespace) {
    return """
    {"name":"%s","metrics":[{"name":"lines","labels":["country"]},{"name":"units","labels":["country"]},
     {"name":"revenue","labels":["country"],"scale":2}]}
    """
        .formatted(namespace);
  }

  /** The mapping as options of a command, followed by further arguments. */
  static String[] options(String... further) {
    return Stream.concat(
            MAPPING.stream()
                .flatMap(option -> Stream.of("--" + option.getKey(), option.getValue())),
            Stream.of(further))
        .toArray(String[]::new);
  }

  /** The mapping as REST parameters. */
  static String parameters() {
    return MAPPING.stream()
        .map(option ->
            option.getKey() + "=" + URLEncoder.encode(option.getValue(), StandardCharsets.UTF_8))
        .collect(Collectors.joining("&"));
  }

  /** CSV rows of country, key, lines, units and revenue. */
  List<String> sumsBySql() throws SQLException {
    String sql =
        """
        SELECT concat_ws(',', country, item.sku, count(*), sum(item.qty),
                 sum(item.qty * (item.price::DECIMAL(9,2) - discount::DECIMAL(9,2))))
        FROM (SELECT *, unnest(items) AS item FROM read_json('%s'))
        WHERE status <> 'cancelled' GROUP BY country, item.sku
        """
            .formatted(file);
    try (Connection connection = DriverManager.getConnection("jdbc:duckdb:");
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(sql)) {
      List<String> rows = new ArrayList<>();
      while (result.next()) {
        rows.add(result.getString(1));
      }
      return rows;
    }
  }
}
