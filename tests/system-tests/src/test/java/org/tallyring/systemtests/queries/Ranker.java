package org.tallyring.systemtests.queries;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Scores and orders keys or label values.
 *
 * @param baseline that of a trend
 */
record Ranker(QuerySpec query, Optional<Baseline> baseline) {

  /** A row with its rank, which is 0 if it is not ranked. */
  record Ranked(Sums sums, int rank) {}

  static final Comparator<Sums> BY_BYTES =
      Comparator.comparing(
          sums -> sums.name().getBytes(StandardCharsets.UTF_8), Arrays::compareUnsigned);

  boolean hasScore() {
    return query.has("score") || query.is("trending");
  }

  /** The score or else the count; empty if a denominator is 0. */
  Optional<BigDecimal> value(Sums sums) {
    BigDecimal count = query.amount(sums);
    if (query.is("trending")) {
      double z = baseline.orElseThrow().usual(sums).score((double) sums.count(query.metric()));
      return Optional.of(BigDecimal.valueOf(z).setScale(6, RoundingMode.HALF_UP));
    }
    String score = query.option("score");
    if (score.contains("/")) {
      String[] metrics = score.split("/", -1);
      return Optional.of(query.amount(metrics[1], sums))
          .filter(denominator -> denominator.signum() != 0)
          .map(denominator ->
              query.amount(metrics[0], sums).divide(denominator, 6, RoundingMode.HALF_UP));
    }
    if (score.isEmpty()) {
      return Optional.of(count);
    }
    return Stream.of(score.split("\\+", -1))
        .map(term -> term.split("\\*", -1))
        .map(term -> new BigDecimal(term[0]).multiply(query.amount(term[1], sums)))
        .reduce(BigDecimal::add);
  }

  boolean isRanked(Sums sums) {
    if (query.is("trending") && query.option("order").equals("asc")) {
      return query.amount(baseline.orElseThrow().usual(sums).expected()).doubleValue()
              >= query.number("min_count", 10)
          && value(sums).orElseThrow().signum() < 0;
    }
    if (query.is("trending")) {
      return query.amount(sums).doubleValue() >= query.number("min_count", 10)
          && value(sums).orElseThrow().signum() > 0;
    }
    return value(sums)
        .filter(value ->
            value.signum() != 0 || query.has("zeros") || query.option("score").contains("/"))
        .isPresent();
  }

  List<Ranked> rank(List<Sums> rows) {
    Comparator<Sums> ascending = Comparator.comparing(sums -> value(sums).orElseThrow());
    return order(
        rows.stream().filter(this::isRanked).toList(),
        query.option("order").equals("asc") ? ascending : ascending.reversed());
  }

  List<Ranked> order(List<Sums> rows, Comparator<Sums> order) {
    List<Ranked> ranked = new ArrayList<>();
    for (Sums sums : rows.stream().sorted(order.thenComparing(BY_BYTES)).toList()) {
      int position = ranked.size();
      boolean tied =
          query.has("ties")
              && position > 0
              && order.compare(ranked.get(position - 1).sums(), sums) == 0;
      ranked.add(new Ranked(sums, tied ? ranked.get(position - 1).rank() : position + 1));
    }
    return ranked;
  }

  /** The row with a name; unranked and with counts of 0 if there is none. */
  static Ranked find(List<Ranked> rows, String name) {
    return rows.stream()
        .filter(row -> row.sums().name().equals(name))
        .findFirst()
        .orElseGet(() -> new Ranked(Sums.of(name, List.of()), 0));
  }
}
