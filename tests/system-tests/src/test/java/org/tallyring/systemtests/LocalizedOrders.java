package org.tallyring.systemtests;

import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.text.DecimalFormatSymbols;
import java.text.NumberFormat;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Orders as the JDK formats them for a locale. Each has its own key, so errors cannot cancel out.
 *
 * @param locale {@link Locale#ROOT} for JSON numbers instead of strings
 */
record LocalizedOrders(Locale locale, List<Order> orders) {

  static final List<String> FORMATS = List.of("csv", "tsv", "jsonl", "parquet");

  record Order(int number, long quantity, long cents) {}

  /** The same orders in each locale. Their quantities have 1, 4 and 7 digits in turn. */
  static List<LocalizedOrders> generate(Random random) {
    List<Order> orders =
        IntStream.range(0, 30)
            .mapToObj(number -> {
              long magnitude = List.of(1L, 1_000L, 1_000_000L).get(number % 3);
              // 2.000 is also a valid quantity when it is misread.
              long quantity =
                  magnitude * random.nextInt(1, 10)
                      + (random.nextBoolean() ? 0 : random.nextLong(magnitude));
              return new Order(
                  number, quantity, random.nextInt(1, 300_000) * (number % 4 == 0 ? -1L : 1L));
            })
            .toList();
    return Stream.of("und", "en-US-u-cf-account", "de-DE", "de-CH", "fr-FR", "pt-BR", "sv-SE")
        .map(tag -> new LocalizedOrders(Locale.forLanguageTag(tag), orders))
        .toList();
  }

  String decimalMark() {
    return DecimalFormatSymbols.getInstance(locale).getDecimalSeparator() == ','
        ? "comma"
        : "point";
  }

  /** The orders whose quantity, taken alone, could also have three decimals. */
  LocalizedOrders ambiguous() {
    return new LocalizedOrders(
        locale,
        orders.stream().filter(order -> quantity(order).matches("\"\\d[.,]\\d{3}\"")).toList());
  }

  private String key(String prefix, Order order) {
    return prefix + "/" + locale.toLanguageTag() + "/" + order.number;
  }

  private String quantity(Order order) {
    return format(NumberFormat.getIntegerInstance(locale), BigDecimal.valueOf(order.quantity));
  }

  private String price(Order order) {
    return format(
        NumberFormat.getCurrencyInstance(locale), BigDecimal.valueOf(10 * order.cents, 3));
  }

  private String format(NumberFormat format, BigDecimal number) {
    return locale.equals(Locale.ROOT) ? number.toPlainString() : '"' + format.format(number) + '"';
  }

  List<String> json(String prefix) {
    return orders.stream()
        .map(order ->
            "{\"sku\":\"%s\",\"qty\":%s,\"price\":%s}"
                .formatted(key(prefix, order), quantity(order), price(order)))
        .toList();
  }

  /** Writes the orders in one of the {@link #FORMATS}, which DuckDB converts from JSON. */
  Path write(Path directory, String prefix, String format) throws IOException, SQLException {
    Path json = Files.write(directory.resolve("orders.jsonl"), json(prefix));
    if (format.equals("jsonl")) {
      return json;
    }
    Path file = directory.resolve("orders." + format);
    String options =
        switch (format) {
          case "parquet" -> "FORMAT parquet";
          case "tsv" -> "DELIMITER '\t'";
          default -> decimalMark().equals("comma") ? "DELIMITER ';'" : "DELIMITER ','";
        };
    try (Connection connection = DriverManager.getConnection("jdbc:duckdb:");
        Statement statement = connection.createStatement()) {
      statement.execute("COPY (FROM read_json('%s')) TO '%s' (%s)".formatted(json, file, options));
    }
    return file;
  }

  /** The expected counts of the metric {@code units} or {@code revenue}, in minor units. */
  Map<String, Long> counts(String prefix, String metric, List<Order> rejected) {
    Map<String, Long> counts = new HashMap<>();
    for (Order order : orders) {
      long count = order.quantity * (metric.equals("units") ? 1 : order.cents);
      counts.put(key(prefix, order), rejected.contains(order) ? 0 : count);
    }
    return counts;
  }
}
