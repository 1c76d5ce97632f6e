package org.tallyring.systemtests.queries;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.Tally;

/** Sends a query through REST or the CLI, and returns its JSON document or its error. */
record Surfaces(Standalone cluster) {

  /** The route of the query's command. Follows all pages and concatenates their rows. */
  JsonNode get(QuerySpec query) {
    ObjectNode first = (ObjectNode) cluster.api().get(path(query)).body();
    for (JsonNode page = first; page.hasNonNull("next_page_token"); ) {
      page =
          cluster
              .api()
              .get(path(query) + "&page_token=" + encode(page.path("next_page_token").asText()))
              .body();
      if (page.has("reason")) {
        return page;
      }
      String rows = first.has("items") ? "items" : "rows";
      page.path(rows).forEach(first.withArrayProperty(rows)::add);
      if (first.has("others")) {
        page.path(rows)
            .forEach(row ->
                first.put(
                    "others",
                    first
                        .path("others")
                        .decimalValue()
                        .subtract(row.path("count").decimalValue())));
      }
    }
    first.remove("next_page_token");
    return first;
  }

  /** The ranks of several keys, for a rank query without a key. */
  JsonNode getRanks(QuerySpec query, List<String> keys) {
    String named = keys.stream().map(key -> "&key=" + encode(key)).collect(Collectors.joining());
    return cluster.api().get(path(query) + named).body();
  }

  /** The same through the general route. */
  JsonNode postRanks(QuerySpec query, List<String> keys) {
    ObjectNode body = Documents.JSON.createObjectNode();
    keys.forEach(body.withArrayProperty("ranks_of")::add);
    return post(query, body);
  }

  private static String path(QuerySpec query) {
    String route =
        switch (query.command()) {
          case "top" -> "top-k";
          case "count", "rank" -> query.command() + "s";
          default -> query.command();
        };
    return "/v1/namespaces/"
        + query.shop().namespace()
        + (query.is("funnel") ? "/" : "/metrics/" + query.metric() + "/")
        + route
        + "?require_complete=true"
        + (query.key().isEmpty() ? "" : "&key=" + encode(query.key()))
        + query.parameters().stream()
            .map(entry -> "&" + entry.getKey() + "=" + encode(entry.getValue()))
            .collect(Collectors.joining());
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** The general route, with the defaults of the query's command spelled out. */
  JsonNode post(QuerySpec query) {
    return post(query, Documents.JSON.createObjectNode());
  }

  private JsonNode post(QuerySpec query, ObjectNode body) {
    query.time().parameters().forEach(body::put);
    query.options().forEach(body::put);
    query.list("except").forEach(body.putArray("except")::add);
    query.where().forEach(filter -> body.withArrayProperty("where").add(filter.text()));
    if (!query.is("funnel")) {
      body.put("metric", query.metric());
    }
    if (!query.key().isEmpty()) {
      body.put(query.isRank() ? "rank_of" : "key", query.key());
    }
    if (query.is("trending") || query.is("cohorts")) {
      body.put(query.command(), true);
    }
    if (query.is("top") && !query.has("by")) {
      body.put("by", "key");
    }
    return cluster
        .api()
        .post("/v1/namespaces/" + query.shop().namespace() + "/query", body.toString())
        .body();
  }

  JsonNode cli(QuerySpec query) {
    List<String> arguments =
        new ArrayList<>(List.of("--namespace", query.shop().namespace(), "--output", "json"));
    arguments.add(query.is("funnel") ? query.option("steps") : "--metric=" + query.metric());
    if (!query.key().isEmpty()) {
      arguments.add(query.key());
    }
    for (Map.Entry<String, String> parameter : query.parameters()) {
      switch (parameter.getKey()) {
        case "steps" -> {}
        case "keys", "zeros" -> arguments.add("--" + parameter.getKey());
        case "k" -> arguments.addAll(List.of("-k", parameter.getValue()));
        default ->
            arguments.add("--" + parameter.getKey().replace('_', '-') + "=" + parameter.getValue());
      }
    }
    Tally.Outcome outcome = cluster.tally().run(query.command(), arguments.toArray(String[]::new));
    try {
      return outcome.exitCode() == 0
          ? Documents.JSON.readTree(outcome.stdout())
          : Documents.JSON.createObjectNode().put("reason", outcome.stderr());
    } catch (JsonProcessingException e) {
      throw new AssertionError(outcome.stdout(), e);
    }
  }
}
