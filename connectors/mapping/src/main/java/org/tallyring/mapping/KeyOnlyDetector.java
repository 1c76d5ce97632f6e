package org.tallyring.mapping;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.cache.CacheBuilder;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Detects a delete that has only its primary key. Under PostgreSQL's default replica identity,
 * Debezium fills the other columns with placeholders: their default, NULL or a zero value. The
 * event names neither the identity nor the key, so this is a heuristic. Not thread-safe.
 *
 * <p>It can miss such a delete if the key is composite, or if columns have defaults and the event
 * has no schema. It can reject the delete of a row that really has such values, unless it has seen
 * that row's insert or an update of its table. Over REST it sees only one request.
 */
final class KeyOnlyDetector {

  /** Starts the entry of a table in the state of a reader. */
  static final String HAS_WHOLE_ROWS = "w";

  /** As JSON: numbers, strings, UUIDs, times, dates, Base64 decimals, booleans and containers. */
  private static final Pattern ZERO =
      Pattern.compile(
          "\"?((1970-01-01)?[-0.:]*(T?00:00[0.:]*Z?)?|0E-\\d+|AA==|null|false|\\[]|\\{}|\\{\"scale\":0,\"value\":\"AA==\"})\"?");

  private static final int MAX_ROWS = 100_000;

  private final List<String> mapped;
  private final List<String> key;
  private final List<String> amountsAndTime;

  /** Added rows whose real values look like placeholders. */
  private final Set<String> genuine =
      Collections.newSetFromMap(
          CacheBuilder.newBuilder().maximumSize(MAX_ROWS).<String, Boolean>build().asMap());

  KeyOnlyDetector(InputColumns columns) {
    mapped = ChangeEvents.fields(columns.given().stream());
    key = ChangeEvents.fields(columns.keys().stream());
    amountsAndTime =
        ChangeEvents.fields(Stream.concat(columns.numbers().stream(), Stream.of(columns.time())));
  }

  /** Checks a delete, and learns from the other events. */
  boolean isKeyOnly(ChangeEvent event, Map<String, String> state) {
    if (!List.of("", "postgresql").contains(event.source("connector"))) {
      return false;
    }
    String hasWholeRows = HAS_WHOLE_ROWS + event.table();
    if (event.is("d")) {
      return !state.containsKey(hasWholeRows)
          && looksKeyOnly(event, event.before())
          && !genuine.contains(event.content(event.before()));
    }
    if (event.is("u") && !looksKeyOnly(event, event.before())) {
      state.put(hasWholeRows, "");
    } else if (!state.containsKey(hasWholeRows) && looksKeyOnly(event, event.after())) {
      genuine.add(event.content(event.after()));
    }
    return false;
  }

  private boolean looksKeyOnly(ChangeEvent event, JsonNode row) {
    Predicate<String> zero =
        name ->
            row.has(name)
                ? ZERO.matcher(row.get(name).toString()).matches()
                : !event.envelope().has(name);
    Predicate<String> placeholder =
        zero.or(name -> row.has(name) && isDefault(row.get(name), event.schemaOf(name)));
    if (mapped.stream().noneMatch(placeholder)) {
      return false;
    }
    List<String> real = event.columns(row).filter(placeholder.negate()).toList();
    if (real.stream().anyMatch(name -> event.schemaOf(name).path("optional").asBoolean())) {
      // A primary key has no nullable column.
      return false;
    }
    // A composite key usually leads its table, and a leading id is usually the whole key.
    return real.size() <= 1
        || (amountsAndTime.stream().noneMatch(real::contains)
            && (key.stream().anyMatch(zero)
                || (amountsAndTime.stream().anyMatch(zero)
                    && event.columns(row).limit(real.size()).toList().equals(real)
                    && !real.get(0).equalsIgnoreCase("id"))));
  }

  private static boolean isDefault(JsonNode value, JsonNode schema) {
    try {
      return value.equals(ConnectValues.decode(schema.path("default"), schema, List.of()));
    } catch (IllegalArgumentException notBase64) {
      return false;
    }
  }
}
