package org.tallyring.systemtests.queries;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.util.Locale;
import java.util.Set;
import org.tallyring.client.EarlierTime;
import org.tallyring.client.Query;
import org.tallyring.client.QueryResult;
import org.tallyring.query.text.ResultDocument;
import org.tallyring.topology.window.CalendarPeriod;
import org.tallyring.topology.window.WindowLevel;

/** Builds a generated query with the Java client, and converts its result for the comparison. */
final class JavaQueries {

  private JavaQueries() {}

  static Query of(QuerySpec spec) {
    Query query =
        spec.is("funnel")
            ? Query.funnel(spec.list("steps").toArray(String[]::new))
            : Query.of(spec.metric());
    if (spec.step().isPresent()) {
      query = stepped(spec, spec.step().get());
    }
    query =
        query
            .window(spec.time().selection())
            .where(spec.where().stream().map(Where::text).toArray(String[]::new));
    if (spec.isRank() && !spec.key().isEmpty()) {
      query = query.rankOf(spec.key(), spec.number("neighbors", 0));
    } else if (!spec.key().isEmpty()) {
      query = query.keys(spec.key());
    } else if (spec.is("trending")) {
      BigDecimal minCount = BigDecimal.valueOf(spec.number("min_count", 10));
      query =
          query.trending(
              minCount.movePointRight(spec.shop().scale(spec.metric())).longValueExact());
    } else if (spec.ranksKeys() && !spec.isRank() && !spec.has("by")) {
      query = query.rankKeys();
    }
    for (String name : spec.options().keySet()) {
      String value = spec.option(name);
      query =
          switch (name) {
            case "prefix" -> query.prefix(value);
            case "contains" -> query.contains(value);
            case "except" -> query.except(spec.list(name));
            case "value" -> query.rankOfValue(value, spec.number("neighbors", 0));
            case "by" -> query.by(value.split(",", -1));
            case "include" -> query.include(value.split(",", -1));
            case "score" -> query.score(value);
            case "keys" -> query.countKeys();
            case "zeros" -> query.zeros();
            case "compare" -> query.compare(EarlierTime.valueOf(value.toUpperCase(Locale.ROOT)));
            case "k" -> query.k(Integer.parseInt(value));
            case "order" -> value.equals("asc") ? query.ascending() : query;
            case "ties" -> query.equalTies();
            case "baseline_hours" -> query.baselineHours(Integer.parseInt(value));
            default -> query;
          };
    }
    return spec.filtersMetricOnly() ? query.filterMetricOnly() : query;
  }

  private static Query stepped(QuerySpec spec, Unit step) {
    if (Set.of(Unit.WEEK, Unit.QUARTER, Unit.YEAR).contains(step)) {
      CalendarPeriod period = CalendarPeriod.valueOf(step.name());
      return spec.is("cohorts")
          ? Query.cohorts(spec.metric(), period)
          : Query.of(spec.metric()).step(period);
    }
    WindowLevel level = WindowLevel.valueOf(step.name());
    return spec.is("cohorts")
        ? Query.cohorts(spec.metric(), level)
        : Query.of(spec.metric()).step(level);
  }

  static JsonNode document(Query query, QueryResult result) {
    return Documents.JSON.valueToTree(ResultDocument.of(query.toProto(), result.toProto()));
  }
}
