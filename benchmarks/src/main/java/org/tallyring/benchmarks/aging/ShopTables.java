package org.tallyring.benchmarks.aging;

import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.duckdb.DuckDBAppender;
import org.duckdb.DuckDBConnection;

/**
 * A shop's events in DuckDB, pre-aggregated by day: {@code daily} has a row per key, and {@code
 * labelled} one per key, country and device.
 */
final class ShopTables implements AutoCloseable {

  static final int DAYS = 90;
  static final String VIEWS = "views";
  static final String PURCHASES = "purchases";

  private final DuckDBConnection database;
  private final DuckDBAppender events;

  ShopTables(Path file) throws SQLException {
    database = DriverManager.getConnection("jdbc:duckdb:" + file).unwrap(DuckDBConnection.class);
    execute(
        """
        CREATE TABLE events (key VARCHAR, country VARCHAR, device VARCHAR, bought BOOLEAN);
        CREATE TABLE daily (day INTEGER, week INTEGER, key VARCHAR, views BIGINT, purchases BIGINT);
        CREATE TABLE labelled (
          day INTEGER, key VARCHAR, country VARCHAR, device VARCHAR, views BIGINT)""");
    events = database.createAppender("events");
  }

  void add(String key, String country, String device, boolean isPurchase) throws SQLException {
    events.beginRow().append(key).append(country).append(device).append(isPurchase).endRow();
  }

  /** Aggregates the events added since the last call into the rows of a day. */
  void endDay(int day, long week) throws SQLException {
    events.flush();
    execute(
        """
        INSERT INTO daily SELECT %1$d, %2$d, key, count(*) FILTER (NOT bought),
          count(*) FILTER (bought) FROM events GROUP BY key;
        INSERT INTO labelled SELECT %1$d, key, country, device, count(*)
          FROM events WHERE NOT bought GROUP BY key, country, device;
        DELETE FROM events;
        CHECKPOINT"""
            .formatted(day, week));
  }

  /** Runs the SQL of a shape, and returns its checksum. */
  long checksum(QueryShape shape, int firstDay) throws SQLException {
    try (Statement statement = database.createStatement();
        ResultSet rows =
            statement.executeQuery(shape.sql().replace("$first", Integer.toString(firstDay)))) {
      long sum = 0;
      while (rows.next()) {
        sum += rows.getLong("n");
      }
      return sum;
    }
  }

  private void execute(String sql) throws SQLException {
    try (Statement statement = database.createStatement()) {
      statement.execute(sql);
    }
  }

  @Override
  public void close() throws SQLException {
    events.close();
    database.close();
  }
}
