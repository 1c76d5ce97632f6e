package org.tallyring.export;

import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.WindowLevel;

/**
 * Two tables of a PostgreSQL database: the counts, and which revision of each window they are. Both
 * change in one transaction for each window, so there is no moment at which they disagree.
 */
public final class PostgresTarget implements Target {

  /** The states of users who bring a wrong password, one that may not do it, or none. */
  private static final Set<String> REFUSED = Set.of("28P01", "28000", "08004");

  private static final int VALIDATION_TIMEOUT_SECONDS = 10;

  private static final String TABLES =
      """
      create table if not exists tally_counts (
        namespace text not null,
        metric text not null,
        "window" text not null,
        start timestamptz not null,
        "end" timestamptz not null,
        rank bigint not null,
        key text collate "C" not null,
        count bigint not null,
        revision bigint not null,
        exported_at timestamptz not null,
        primary key (namespace, metric, "window", start, key));
      create table if not exists tally_windows (
        namespace text not null,
        metric text not null,
        "window" text not null,
        start timestamptz not null,
        revision bigint not null,
        namespace_uid bigint not null,
        rows text not null,
        primary key (namespace, metric, "window", start));
      """;

  /** Creating needs a right that whoever writes need not have, even if there is nothing to do. */
  private static final String ARE_THERE =
      "select to_regclass('tally_counts') is not null and to_regclass('tally_windows') is not null";

  private static final String HAS_INTEGER_COUNTS =
      "select atttypid = 'bigint'::regtype from pg_attribute where attrelid = 'tally_counts'::regclass and attname = 'count'";

  private static final String ALLOW_DECIMALS =
      "alter table tally_counts alter column count type numeric";

  private static final String WRITTEN =
      """
      select metric, "window", start, revision, namespace_uid = ? and rows = ?, rows
      from tally_windows
      where namespace = ?
      """;

  /** Changes nothing where another export was faster; waits for it while it is writing. */
  private static final String BEGIN =
      """
      insert into tally_windows as known
        (namespace, metric, "window", start, revision, namespace_uid, rows)
      values (?, ?, ?, ?, ?, ?, ?)
      on conflict (namespace, metric, "window", start) do update
      set revision = excluded.revision,
          namespace_uid = excluded.namespace_uid,
          rows = excluded.rows
      where known.revision < excluded.revision
         or known.namespace_uid <> excluded.namespace_uid
         or known.rows <> excluded.rows
      """;

  private static final String WRITE =
      """
      insert into tally_counts
        (namespace, metric, "window", start, "end", revision, exported_at, rank, key, count)
      select ?, ?, ?, ?, ?, ?, now(), row.rank, row.key, row.count
      from unnest(?::bigint[], ?::text[], ?::numeric[]) as row (rank, key, count)
      on conflict (namespace, metric, "window", start, key) do update
      set "end" = excluded."end",
          revision = excluded.revision,
          exported_at = excluded.exported_at,
          rank = excluded.rank,
          count = excluded.count
      """;

  /** In a transaction now() is always the same. */
  private static final String DELETE_OTHERS =
      """
      delete from tally_counts
      where namespace = ? and metric = ? and "window" = ? and start = ? and exported_at <> now()
      """;

  private final PostgresAddress address;
  private final Subject subject;
  private final NavigableMap<MetricWindow, Long> revisions = new TreeMap<>();
  private Connection connection;

  private PostgresTarget(
      PostgresAddress address, Connection connection, Subject subject, Calendar calendar)
      throws SQLException {
    this.address = address;
    this.connection = connection;
    this.subject = subject;
    makeTables();
    readRevisions(calendar);
    connection.setAutoCommit(false);
  }

  /**
   * Opens a database, and makes the tables that are missing.
   *
   * @param to its address
   * @param passwordFile has the password in its first line; null if it is elsewhere
   * @param rows which rows are written; windows that were written with others are written anew
   */
  public static Opener at(String to, @Nullable Path passwordFile, String namespace, String rows) {
    PostgresAddress address = PostgresAddress.of(to, passwordFile, System.getenv());
    return (namespaceUid, calendar) -> {
      try {
        Connection connection = address.connect();
        try {
          return new PostgresTarget(
              address, connection, new Subject(namespace, namespaceUid, rows), calendar);
        } catch (SQLException | RuntimeException e) {
          connection.close();
          throw e;
        }
      } catch (SQLException e) {
        throw failure(address, e);
      }
    };
  }

  private static CliException failure(PostgresAddress address, SQLException e) {
    boolean refused = REFUSED.contains(String.valueOf(e.getSQLState()));
    return CliException.failed(
        "--to: "
            + address
            + ": "
            + e.getMessage()
            + (refused
                ? " (expected: the user's password, from --password-file, PGPASSWORD or ~/.pgpass,"
                    + " and a server that meets sslmode and channel_binding)"
                : " (expected: a writable database); run the export again to resume"),
        e);
  }

  private void makeTables() throws SQLException {
    try (Statement statement = connection.createStatement()) {
      boolean areThere;
      try (ResultSet answer = statement.executeQuery(ARE_THERE)) {
        areThere = answer.next() && answer.getBoolean(1);
      }
      if (!areThere) {
        statement.execute(TABLES);
      }
    }
  }

  private void readRevisions(Calendar calendar) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(WRITTEN)) {
      statement.setLong(1, subject.namespaceUid());
      statement.setString(2, subject.rows());
      statement.setString(3, subject.namespace());
      try (ResultSet windows = statement.executeQuery()) {
        while (windows.next()) {
          subject.checkSameFilters(windows.getString(6), address, "another database or schema");
          WindowLevel level = WindowLevel.valueOf(windows.getString(2).toUpperCase(Locale.ROOT));
          long start = windows.getObject(3, OffsetDateTime.class).toInstant().toEpochMilli();
          revisions.put(
              new MetricWindow(windows.getString(1), level, start, calendar),
              windows.getBoolean(5) ? windows.getLong(4) : OUTDATED);
        }
      }
    }
  }

  @Override
  public NavigableMap<MetricWindow, Long> revisions() {
    return revisions;
  }

  @Override
  public @Nullable Writing begin(MetricWindow window, long revision, int scale) {
    reconnectIfDropped();
    if (scale > 0) {
      allowDecimals();
    }
    try (PreparedStatement statement = connection.prepareStatement(BEGIN)) {
      setWindow(statement, window);
      statement.setLong(5, revision);
      statement.setLong(6, subject.namespaceUid());
      statement.setString(7, subject.rows());
      if (statement.executeUpdate() == 0) {
        connection.rollback();
        return null;
      }
      return new TransactionWriting(window, revision, scale);
    } catch (SQLException e) {
      throw failure(address, e);
    }
  }

  /** Servers, poolers and firewalls drop idle connections, and --follow is idle for hours. */
  private void reconnectIfDropped() {
    try {
      if (!connection.isValid(VALIDATION_TIMEOUT_SECONDS)) {
        connection.close();
        connection = address.connect();
        connection.setAutoCommit(false);
      }
    } catch (SQLException e) {
      throw failure(address, e);
    }
  }

  /**
   * A bigint column would round decimals. It stays one until the first decimal metric is exported.
   */
  private void allowDecimals() {
    try (Statement statement = connection.createStatement()) {
      boolean integers;
      try (ResultSet answer = statement.executeQuery(HAS_INTEGER_COUNTS)) {
        integers = answer.next() && answer.getBoolean(1);
      }
      if (integers) {
        statement.execute(ALLOW_DECIMALS);
      }
      connection.commit();
    } catch (SQLException e) {
      throw CliException.failed(
          "--to: "
              + address
              + ": cannot store decimal counts: "
              + e.getMessage()
              + ". Run as the table's owner: "
              + ALLOW_DECIMALS,
          e);
    }
  }

  private void setWindow(PreparedStatement statement, MetricWindow window) throws SQLException {
    statement.setString(1, subject.namespace());
    statement.setString(2, window.metric());
    statement.setString(3, window.kind());
    statement.setObject(4, window.start().atOffset(ZoneOffset.UTC));
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      throw failure(address, e);
    }
  }

  private final class TransactionWriting implements Writing {

    private final MetricWindow window;
    private final long revision;
    private final int scale;
    private final PreparedStatement insert;
    private boolean isFinished;

    TransactionWriting(MetricWindow window, long revision, int scale) throws SQLException {
      this.scale = scale;
      this.window = window;
      this.revision = revision;
      this.insert = connection.prepareStatement(WRITE);
      setWindow(insert, window);
      insert.setObject(5, window.end().atOffset(ZoneOffset.UTC));
      insert.setLong(6, revision);
    }

    @Override
    public void write(List<RankedRow> page) {
      try {
        insert.setArray(
            7, connection.createArrayOf("bigint", page.stream().map(RankedRow::getRank).toArray()));
        insert.setArray(
            8,
            connection.createArrayOf(
                "text", page.stream().map(row -> row.getKey().toStringUtf8()).toArray()));
        insert.setArray(
            9,
            connection.createArrayOf(
                "numeric",
                page.stream().map(row -> BigDecimal.valueOf(row.getCount(), scale)).toArray()));
        insert.executeUpdate();
      } catch (SQLException e) {
        throw failure(address, e);
      }
    }

    @Override
    public void finish() {
      try (PreparedStatement delete = connection.prepareStatement(DELETE_OTHERS)) {
        setWindow(delete, window);
        delete.executeUpdate();
        connection.commit();
        isFinished = true;
        revisions.put(window, revision);
      } catch (SQLException e) {
        throw failure(address, e);
      }
    }

    @Override
    public void close() {
      try (insert) {
        if (!isFinished) {
          connection.rollback();
        }
      } catch (SQLException e) {
        throw failure(address, e);
      }
    }
  }
}
