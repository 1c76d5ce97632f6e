package org.tallyring.systemtests.queries;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.duckdb.DuckDBAppender;
import org.duckdb.DuckDBConnection;

/**
 * Raw increments in DuckDB, one table per namespace. Each row has the start of its minute, hour and
 * so on from {@code java.time}, so DuckDB needs no time zone extension. Thread-safe.
 */
final class Warehouse implements AutoCloseable {

  private final DuckDBConnection database;

  Warehouse() throws SQLException {
    database = DriverManager.getConnection("jdbc:duckdb:").unwrap(DuckDBConnection.class);
    try (Statement statement = database.createStatement()) {
      // The tables are so small that planning and scheduling would take most of the time.
      statement.execute("SET threads = 1; PRAGMA disable_optimizer");
    }
  }

  void load(String table, ZoneId zone, List<Fact> facts) throws SQLException {
    try (Statement statement = database.createStatement()) {
      statement.execute(
          "CREATE TABLE "
              + table
              + " (metric TEXT, id TEXT, t BIGINT, delta BIGINT, country TEXT, device TEXT,"
              + " hour_of_day TEXT, weekday TEXT"
              + Stream.of(Unit.values())
                  .map(unit -> ", " + column(unit) + " BIGINT")
                  .collect(Collectors.joining())
              + ")");
    }
    try (DuckDBAppender rows = database.createAppender("main", table)) {
      for (Fact fact : facts) {
        ZonedDateTime time = fact.time().atZone(zone);
        rows.beginRow().append(fact.metric()).append(fact.key());
        rows.append(time.toEpochSecond()).append(fact.delta());
        rows.append(fact.labels().getOrDefault("country", "none"));
        rows.append(fact.labels().getOrDefault("device", "none"));
        rows.append(Integer.toString(time.getHour()));
        rows.append(time.getDayOfWeek().name().toLowerCase(Locale.ROOT));
        for (Unit unit : Unit.values()) {
          rows.append(unit.floor(time).toEpochSecond());
        }
        rows.endRow();
      }
    }
  }

  void execute(String sql) {
    try (Statement statement = database.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new AssertionError(sql, e);
    }
  }

  /** The column with the epoch second at which a row's unit starts. */
  static String column(Unit unit) {
    return unit.text() + "_start";
  }

  /** The rows of a statement, with every value as a string and NULL as an empty one. */
  List<List<String>> select(String sql) {
    try (Connection connection = database.duplicate();
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(sql)) {
      int columns = result.getMetaData().getColumnCount();
      List<List<String>> rows = new ArrayList<>();
      while (result.next()) {
        List<String> row = new ArrayList<>();
        for (int column = 1; column <= columns; column++) {
          row.add(Objects.toString(result.getObject(column), ""));
        }
        rows.add(row);
      }
      return rows;
    } catch (SQLException e) {
      throw new AssertionError(sql, e);
    }
  }

  @Override
  public void close() throws SQLException {
    database.close();
  }
}
