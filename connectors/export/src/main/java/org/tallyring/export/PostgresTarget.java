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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.namespace.Lineage;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.WindowLevel;

/**
 * Exports to two PostgreSQL tables: the counts, and the revision of each window. One transaction
 * per window updates both, so they are always consistent.
 */
public final class PostgresTarget implements ExportTarget {

  /** The SQLSTATE codes for a wrong password, an unauthorized user and a missing password. */
  private static final Set<String> AUTH_FAILURE_STATES = Set.of("28P01", "28000", "08004");

  private static final int VALIDATION_TIMEOUT_SECONDS = 10;

  /**
   * The prefix of the column {@code rows}, which releases up to 0.10.0 did not write. It has no
   * column of its own, because a writer may lack the privilege to add one.
   */
  private static final Pattern PREFIX =
      Pattern.compile("origin (?<origin>-?\\d+), deletions (?<deletions>\\d+); ");

  private static final String CREATE_TABLES =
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

  /**
   * Checked first, because {@code create table if not exists} needs the CREATE privilege even if
   * the table exists, and a writer may lack it.
   */
  private static final String TABLES_EXIST =
      "select to_regclass('tally_counts') is not null and to_regclass('tally_windows') is not null";

  private static final String HAS_INTEGER_COUNTS =
      "select atttypid = 'bigint'::regtype from pg_attribute where attrelid = 'tally_counts'::regclass and attname = 'count'";

  private static final String ALLOW_DECIMALS =
      "alter table tally_counts alter column count type numeric";

  private static final String SELECT_REVISIONS =
      """
      select metric, "window", start, revision, rows, namespace_uid
      from tally_windows
      where namespace = ?
      """;

  /**
   * Claims a window. Blocks while another export writes it, and updates no row if that export has
   * stored this revision or a later one.
   */
  private static final String CLAIM_WINDOW =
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

  private static final String MARK_WINDOW =
      """
      update tally_windows set revision = %s
      where namespace = ? and metric = ? and "window" = ? and start = ?
      """;

  private static final String UPSERT_COUNTS =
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

  /**
   * Deletes the rows that this transaction did not write. {@code now()} is constant within a
   * transaction.
   */
  private static final String DELETE_STALE_COUNTS =
      """
      delete from %s
      where namespace = ? and metric = ? and "window" = ? and start = ? and exported_at <> now()
      """;

  /** With label columns, a key has one row for each combination of values. */
  private static final String CREATE_LABEL_TABLE =
      """
      do $$ begin
        if to_regclass('tally_label_counts') is null then
          create table tally_label_counts (
            like tally_counts,
            labels jsonb not null,
            primary key (namespace, metric, "window", start, key, labels));
          alter table tally_label_counts alter column count type numeric;
        end if;
      end $$
      """;

  private static final String UPSERT_LABEL_COUNTS =
      """
      insert into tally_label_counts
        (namespace, metric, "window", start, "end", revision, exported_at, rank, key, count, labels)
      select ?, ?, ?, ?, ?, ?, now(), row.rank, row.key, row.count, label.object
      from unnest(?::bigint[], ?::text[], ?::numeric[]) as row (rank, key, count),
        jsonb_object(?::text[], ?::text[]) as label (object)
      on conflict (namespace, metric, "window", start, key, labels) do update
      set "end" = excluded."end",
          revision = excluded.revision,
          exported_at = excluded.exported_at,
          rank = excluded.rank,
          count = excluded.count
      """;

  private final PostgresAddress address;
  private final Subject subject;
  private final NamespaceDefinition definition;
  private final Map<String, Integer> deletions = new HashMap<>();
  private final NavigableMap<MetricWindow, Long> revisions = new TreeMap<>();
  private final Set<Long> namespaceUids = new HashSet<>();
  private Connection connection;

  private PostgresTarget(
      PostgresAddress address,
      Connection connection,
      Subject subject,
      NamespaceDefinition definition)
      throws SQLException {
    this.address = address;
    this.connection = connection;
    this.subject = subject;
    this.definition = definition;
    createTables();
    readRevisions(Namespaces.calendar(definition));
    connection.setAutoCommit(false);
  }

  /**
   * Returns an opener that connects and creates any missing tables.
   *
   * @param to the database URL
   * @param passwordFile holds the password in its first line; may be null
   * @param rows describes the options that select rows; windows written with other options are
   *     rewritten
   */
  public static Opener at(String to, @Nullable Path passwordFile, String namespace, String rows) {
    PostgresAddress address = PostgresAddress.of(to, passwordFile, System.getenv());
    return definition -> {
      try {
        Connection connection = address.connect();
        try {
          return new PostgresTarget(
              address, connection, new Subject(namespace, definition.getUid(), rows), definition);
        } catch (SQLException | RuntimeException e) {
          connection.close();
          throw e;
        }
      } catch (SQLException e) {
        throw failure(address, e);
      }
    };
  }

  private static ConnectorException failure(PostgresAddress address, SQLException e) {
    boolean authFailed = AUTH_FAILURE_STATES.contains(String.valueOf(e.getSQLState()));
    return ConnectorException.failed(
        "--to: "
            + address
            + ": "
            + e.getMessage()
            + (authFailed
                ? " (expected: the user's password, from --password-file, PGPASSWORD or ~/.pgpass,"
                    + " and a server that meets sslmode and channel_binding)"
                : " (expected: a writable database); run the export again to resume"),
        e);
  }

  private void createTables() throws SQLException {
    try (Statement statement = connection.createStatement()) {
      boolean tablesExist;
      try (ResultSet result = statement.executeQuery(TABLES_EXIST)) {
        tablesExist = result.next() && result.getBoolean(1);
      }
      if (!tablesExist) {
        statement.execute(CREATE_TABLES);
      }
      if (subject.hasLabels()) {
        statement.execute(CREATE_LABEL_TABLE);
      }
    }
  }

  private void readRevisions(Calendar calendar) throws SQLException {
    Map<String, Integer> deletionsSinceRestore = new HashMap<>();
    Set<String> recreated = new HashSet<>();
    List<MetricWindow> unprefixed = new ArrayList<>();
    try (PreparedStatement statement = connection.prepareStatement(SELECT_REVISIONS)) {
      statement.setString(1, subject.namespace());
      try (ResultSet windows = statement.executeQuery()) {
        while (windows.next()) {
          String metric = windows.getString(1);
          WindowLevel level = WindowLevel.valueOf(windows.getString(2).toUpperCase(Locale.ROOT));
          long start = windows.getObject(3, OffsetDateTime.class).toInstant().toEpochMilli();
          MetricWindow window = new MetricWindow(metric, level, start, calendar);
          String rows = windows.getString(5);
          namespaceUids.add(windows.getLong(6));
          boolean same = windows.getLong(6) == subject.namespaceUid();
          Matcher prefix = PREFIX.matcher(rows);
          if (prefix.lookingAt()) {
            rows = rows.substring(prefix.end());
            namespaceUids.add(Long.parseLong(prefix.group("origin")));
            int deleted = Integer.parseInt(prefix.group("deletions"));
            (same ? deletionsSinceRestore : deletions).merge(metric, deleted, Math::max);
            if (deleted != definition.getDeletedMetricsOrDefault(metric, 0)) {
              recreated.add(metric);
              same = false;
            }
          } else if (!ExportTarget.isFrozen(windows.getLong(4))) {
            unprefixed.add(window);
          }
          subject.checkSameFilters(rows, address, "another database or schema");
          revisions.put(
              window,
              subject.revisionOf(
                  windows.getLong(4), same && rows.equals(subject.rows()), rows, address));
        }
      }
    }
    deletions.putAll(deletionsSinceRestore);
    unprefixed.stream()
        .filter(window -> recreated.contains(window.metric()))
        .forEach(window -> revisions.put(window, OUTDATED));
  }

  private String prefix(String metric) {
    return "origin %s, deletions %s; "
        .formatted(
            Lineage.uids(definition).getLast(), definition.getDeletedMetricsOrDefault(metric, 0));
  }

  @Override
  public Map<String, Integer> deletions() {
    return deletions;
  }

  @Override
  public NavigableMap<MetricWindow, Long> revisions() {
    return revisions;
  }

  @Override
  public Set<Long> namespaceUids() {
    return namespaceUids;
  }

  @Override
  public @Nullable Writing begin(MetricWindow window, long revision, int scale) {
    reconnectIfDropped();
    if (scale > 0 && !subject.hasLabels()) {
      allowDecimals();
    }
    try (PreparedStatement statement = connection.prepareStatement(CLAIM_WINDOW)) {
      setWindow(statement, window);
      statement.setLong(5, revision);
      statement.setLong(6, subject.namespaceUid());
      statement.setString(7, prefix(window.metric()) + subject.rows());
      if (statement.executeUpdate() == 0) {
        connection.rollback();
        return null;
      }
      return new TransactionWriting(window, revision, scale);
    } catch (SQLException e) {
      throw failure(address, e);
    }
  }

  @Override
  public void mark(MetricWindow window, long sentinel) {
    reconnectIfDropped();
    try (PreparedStatement statement =
        connection.prepareStatement(MARK_WINDOW.formatted(sentinel))) {
      setWindow(statement, window);
      statement.executeUpdate();
      connection.commit();
      revisions.put(window, sentinel);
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
   * Converts {@code count} to numeric when the first decimal metric is exported, because bigint
   * would round.
   */
  private void allowDecimals() {
    try (Statement statement = connection.createStatement()) {
      boolean integers;
      try (ResultSet result = statement.executeQuery(HAS_INTEGER_COUNTS)) {
        integers = result.next() && result.getBoolean(1);
      }
      if (integers) {
        statement.execute(ALLOW_DECIMALS);
      }
      connection.commit();
    } catch (SQLException e) {
      throw ConnectorException.failed(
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
      this.insert =
          connection.prepareStatement(subject.hasLabels() ? UPSERT_LABEL_COUNTS : UPSERT_COUNTS);
      setWindow(insert, window);
      insert.setObject(5, window.end().atOffset(ZoneOffset.UTC));
      insert.setLong(6, revision);
    }

    @Override
    public void write(List<RankedRow> page, Map<String, String> labels) {
      if (page.isEmpty()) {
        return;
      }
      try {
        if (subject.hasLabels()) {
          insert.setArray(10, connection.createArrayOf("text", labels.keySet().toArray()));
          insert.setArray(11, connection.createArrayOf("text", labels.values().toArray()));
        }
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
      try (PreparedStatement delete =
          connection.prepareStatement(
              DELETE_STALE_COUNTS.formatted(
                  subject.hasLabels() ? "tally_label_counts" : "tally_counts"))) {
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
