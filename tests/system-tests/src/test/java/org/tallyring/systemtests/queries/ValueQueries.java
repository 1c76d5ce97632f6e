package org.tallyring.systemtests.queries;

import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.tallyring.client.Increment;

/** Random rankings of {@code max}, {@code min} and {@code last} metrics, and their SQL. */
final class ValueQueries {
  static final String NAMESPACE = "scores";
  static final Shop SHOP = Shop.BERLIN;

  /** Rows are in the table in the order of the journal. */
  private static final Map<String, String> AGGREGATES =
      Map.of(
          "max", "max(delta)", "min", "min(delta)", "last", "arg_max(delta, t * 100000 + rowid)");

  private static final List<String> STRATEGIES = List.of("max", "min", "last");

  /** The path of a REST query, and the SQL of its rows as rank, group and value. */
  record Pair(String path, String sql) {}

  private ValueQueries() {}

  static Map<String, Object> definition() {
    Map<String, Object> definition = SHOP.definition();
    definition.put("name", NAMESPACE);
    definition.put(
        "metrics",
        STRATEGIES.stream()
            .map(name -> Map.of("name", name, "strategy", name, "labels", List.of("country")))
            .toList());
    return definition;
  }

  /** Few values and whole hours, so that equal values and equal times are common. */
  static List<Fact> facts(Random random) {
    return Stream.generate(() ->
            new Fact(
                pick(random, STRATEGIES),
                pick(random, Shop.KEYS),
                Unit.HOUR.floor(SHOP.randomTime(random)).toInstant(),
                random.nextInt(-12, 13),
                Map.of("country", pick(random, List.of("DE", "FR", "US")))))
        .limit(6_000)
        .toList();
  }

  static Increment increment(Fact fact) {
    Increment.Builder increment =
        Increment.builder(fact.metric(), fact.key()).eventTime(fact.time()).value(fact.delta());
    fact.labels().forEach(increment::label);
    return increment.build();
  }

  static Pair next(Random random) {
    String metric = pick(random, STRATEGIES);
    StringBuilder path =
        new StringBuilder(
            "/v1/namespaces/" + NAMESPACE + "/metrics/" + metric + "/ranking?page_size=1000");
    StringBuilder where = new StringBuilder("metric = '" + metric + "'");
    if (random.nextInt(5) > 0) {
      Unit unit = pick(random, List.of(Unit.HOUR, Unit.DAY, Unit.WEEK, Unit.MONTH, Unit.YEAR));
      ZonedDateTime start = unit.floor(SHOP.randomTime(random));
      int units = random.nextBoolean() ? 1 : random.nextInt(2, 40);
      ZonedDateTime end = unit.plus(start, units);
      path.append(
          units == 1
              ? "&window=" + unit.text() + "&at=" + start.toInstant()
              : "&start=" + start.toInstant() + "&end=" + end.toInstant());
      where.append(" AND t >= " + start.toEpochSecond() + " AND t < " + end.toEpochSecond());
    }
    if (random.nextInt(3) == 0) {
      path.append("&where=country!=FR");
      where.append(" AND country <> 'FR'");
    }
    boolean reversed = random.nextInt(4) == 0;
    String order = metric.equals("min") == reversed ? "desc" : "asc";
    path.append(reversed ? "&order=" + order : "");
    boolean firstWins = random.nextBoolean();
    path.append(firstWins ? "&ties=first" : "");
    int offset = random.nextInt(3);
    path.append("&offset=").append(offset);
    String sql =
        """
        WITH selected AS (SELECT rowid, * FROM %s WHERE %s),
        kept AS (SELECT id, %s AS v FROM selected GROUP BY id),
        reached AS (SELECT id, v, %s(t) AS t FROM kept JOIN selected USING (id) WHERE delta = v GROUP BY id, v)
        SELECT row_number() OVER (ORDER BY v %s, %s id) AS place, id, v FROM reached ORDER BY place OFFSET %d
        """
            .formatted(
                NAMESPACE,
                where,
                AGGREGATES.get(metric),
                metric.equals("last") ? "max" : "min",
                order,
                firstWins ? "t," : "",
                offset);
    return new Pair(path.toString(), sql);
  }

  private static <T> T pick(Random random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
