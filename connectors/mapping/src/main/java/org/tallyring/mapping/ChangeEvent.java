package org.tallyring.mapping;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.common.collect.Streams;
import com.google.common.hash.Hashing;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One of Debezium's change events. Its hashes are stored in event ids and Kafka commits, so they
 * must not change between releases.
 *
 * @param schema missing if the event has none
 */
record ChangeEvent(JsonNode envelope, JsonNode schema) {

  /** ExtractNewRecordState leaves one row, and prefixes the envelope's fields. */
  boolean isFlat() {
    return envelope.has("__op");
  }

  String field(String name) {
    return envelope.path(isFlat() ? "__" + name : name).asText("");
  }

  String source(String name) {
    return isFlat()
        ? envelope.path("__source_" + name).asText(field(name))
        : envelope.path("source").path(name).asText("");
  }

  boolean is(String operation) {
    return field("op").equals(operation);
  }

  JsonNode before() {
    return !isFlat() ? envelope.path("before") : is("d") ? envelope : MissingNode.getInstance();
  }

  JsonNode after() {
    return !isFlat() ? envelope.path("after") : is("d") ? MissingNode.getInstance() : envelope;
  }

  /** The names of a row's columns, in the table's order. */
  Stream<String> columns(JsonNode row) {
    return Streams.stream(row.fieldNames()).filter(name -> !isFlat() || !name.startsWith("__"));
  }

  JsonNode schemaOf(String column) {
    return schemaOf(isFlat() ? schema : schemaOf(schema, "before"), column);
  }

  private static JsonNode schemaOf(JsonNode struct, String name) {
    return Streams.stream(struct.path("fields"))
        .filter(field -> field.path("field").asText().equals(name))
        .findFirst()
        .orElse(MissingNode.getInstance());
  }

  /** A hash of the table's name. */
  String table() {
    return hash("name", "db", "schema", "table");
  }

  /** Whether it has a position in the log of PostgreSQL, MySQL, SQL Server or Oracle. */
  boolean hasPosition() {
    return Stream.of("lsn", "pos", "commit_lsn", "scn").anyMatch(name -> !source(name).isEmpty());
  }

  /** A hash of the position, which the rows of one snapshot or one COPY share. */
  String position() {
    return hash(
        "lsn",
        "txId",
        "file",
        "pos",
        "row",
        "commit_lsn",
        "change_lsn",
        "event_serial_no",
        "scn",
        "rs_id",
        "ssn");
  }

  private String hash(String... fields) {
    String values = Stream.of(fields).map(this::source).collect(Collectors.joining("\n"));
    return Hashing.farmHashFingerprint64().hashString(values, StandardCharsets.UTF_8).toString();
  }

  /** A row's values, regardless of the order of columns and of empty ones that a schema adds. */
  String content(JsonNode row) {
    return columns(row)
        .filter(row::hasNonNull)
        .sorted()
        .map(name -> name + "=" + row.get(name))
        .collect(Collectors.joining(",", table() + "(", ")"));
  }

  /** A string that only a redelivery of this event shares. */
  String identity() {
    // The time of emission separates the equal rows of a table without a primary key. It is stable
    // only in a snapshot that names its transaction, which a connector never reads twice.
    String emitted = is("r") && !source("txId").isEmpty() ? field("ts_ns") : "";
    return field("op") + position() + emitted + content(before()) + content(after());
  }
}
