package org.tallyring.systemtests.driver;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/** Queries an event archive with DuckDB, as a reader that knows nothing of its commits. */
public final class ArchiveSql {

  private ArchiveSql() {}

  /** Runs a query on the view {@code events}, and returns each row with tabs between its cells. */
  public static List<String> rows(Path archive, String query) throws SQLException {
    try (Connection database = DriverManager.getConnection("jdbc:duckdb:");
        Statement statement = database.createStatement()) {
      statement.execute("CREATE VIEW events AS FROM read_parquet('" + archive + "/**/*.parquet')");
      List<String> rows = new ArrayList<>();
      try (ResultSet result = statement.executeQuery(query)) {
        while (result.next()) {
          StringJoiner cells = new StringJoiner("\t");
          for (int column = 1; column <= result.getMetaData().getColumnCount(); column++) {
            cells.add(result.getString(column));
          }
          rows.add(cells.toString());
        }
      }
      return rows;
    }
  }
}
