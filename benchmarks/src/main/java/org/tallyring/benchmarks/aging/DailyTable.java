package org.tallyring.benchmarks.aging;

import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.duckdb.DuckDBAppender;
import org.duckdb.DuckDBConnection;
import org.tallyring.load.keys.ZipfKeys;

/** The same counts as a DuckDB table of (day, key, count), to compare query latency with. */
final class DailyTable implements AutoCloseable {

  private static final String TOP =
      "SELECT key, sum(count) AS total FROM daily WHERE days_left < ?"
          + " GROUP BY key ORDER BY total DESC LIMIT 100";

  private final DuckDBConnection database;
  private final long[] today = new long[AgingWorkload.KEYS];

  DailyTable(Path file) throws SQLException {
    database = DriverManager.getConnection("jdbc:duckdb:" + file).unwrap(DuckDBConnection.class);
    execute("CREATE TABLE daily (days_left INTEGER, key VARCHAR, count BIGINT)");
  }

  void add(AgingWorkload.Event event) {
    today[event.rank()] += event.delta();
  }

  /** Stores the events added since the last call as the rows of a day. */
  void endDay(AgingWorkload.Day day) throws SQLException {
    try (DuckDBAppender rows = database.createAppender("daily")) {
      for (int rank = 0; rank < today.length; rank++) {
        if (today[rank] != 0) {
          rows.beginRow().append(day.daysLeft()).append(ZipfKeys.key(rank)).append(today[rank]);
          rows.endRow();
          today[rank] = 0;
        }
      }
    }
  }

  /** Compresses all rows, so that no query pays for that. */
  void checkpoint() throws SQLException {
    execute("CHECKPOINT");
  }

  /** The 100 highest sums of the last days. */
  List<Long> top(int days) throws SQLException {
    try (PreparedStatement query = database.prepareStatement(TOP)) {
      query.setInt(1, days);
      try (ResultSet rows = query.executeQuery()) {
        List<Long> sums = new ArrayList<>();
        while (rows.next()) {
          sums.add(rows.getLong("total"));
        }
        return sums;
      }
    }
  }

  private void execute(String sql) throws SQLException {
    try (Statement statement = database.createStatement()) {
      statement.execute(sql);
    }
  }

  @Override
  public void close() throws SQLException {
    database.close();
  }
}
