package org.tallyring.benchmarks.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.ObjectArrays;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Loads a catalog into PostgreSQL as products and daily sums, and measures prepared statements with
 * pgbench over a Unix socket. Both tables are in the order of their covering indexes.
 */
record PostgresLoads(
    Catalog catalog, Path programs, Path directory, int warmUpSeconds, int seconds) {
  private static final String SCHEMA =
      """
      CREATE TABLE products (id int, category int, seller int, in_stock boolean);
      CREATE TABLE daily (product int, day int, sold bigint);
      \\copy products FROM 'products.csv' CSV
      \\copy daily FROM 'daily.csv' CSV
      ALTER TABLE products ADD PRIMARY KEY (id) INCLUDE (category);
      CREATE INDEX ON products (category, in_stock) INCLUDE (id);
      ALTER TABLE daily ADD PRIMARY KEY (product, day) INCLUDE (sold);
      VACUUM ANALYZE;
      CHECKPOINT;
      """;

  /**
   * A transaction has 100 sales. The fifth power of a uniform number has the skew of the history.
   */
  private static final String WRITE =
      """
      INSERT INTO daily
      SELECT floor(:products * random() ^ 5)::int, 0, count(*) FROM generate_series(1, 100) GROUP BY 1 ORDER BY 1
      ON CONFLICT (product, day) DO UPDATE SET sold = daily.sold + excluded.sold;
      """;

  private static final String TOP =
      """
      \\set category random(0, 2999)
      SELECT id, sum(sold) FROM products JOIN daily ON product = id
      WHERE category = :category AND in_stock AND day >= -7 GROUP BY id ORDER BY 2 DESC, id LIMIT 20;
      """;

  private static final String BADGES =
      """
      WITH page AS MATERIALIZED (
        SELECT id, category FROM products
        WHERE id = ANY (ARRAY(SELECT floor(:products * random())::int FROM generate_series(1, 48))))
      SELECT id, ranked.rank, ranked.total FROM page LEFT JOIN LATERAL (
        SELECT other.id, row_number() OVER (ORDER BY sum(sold) DESC, other.id) AS rank, count(*) OVER () AS total
        FROM products other JOIN daily ON product = other.id
        WHERE other.category = page.category AND day >= -7 GROUP BY other.id) ranked USING (id);
      """;

  void measure() throws IOException, InterruptedException {
    writeTables();
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
    run("initdb", "-D", "server", "-U", "postgres", "--no-sync", "--locale=C");
    run(
        "pg_ctl",
        "start",
        "-D",
        "server",
        "-l",
        "server.log",
        "-o",
        "-c listen_addresses='' -k "
            + directory
            + " -c shared_buffers=2GB -c maintenance_work_mem=1GB -c work_mem=64MB -c max_wal_size=8GB -c random_page_cost=1.1 -c jit=off");
    try {
      run("psql", "-v", "ON_ERROR_STOP=1", "-f", script("schema", SCHEMA));
      measure("top", "top 20 of a category, in stock", TOP, Catalog.QUERIES_PER_SECOND);
      measure("badges", "48 badges", BADGES, Catalog.BADGE_CALLS_PER_SECOND);
      measure("few", "48 badges at a lower rate", BADGES, Catalog.BADGE_CALLS_PER_SECOND / 10);
    } finally {
      run("pg_ctl", "stop", "-D", "server", "-m", "immediate");
    }
  }

  private void writeTables() throws IOException {
    int[][] sold = new int[Catalog.DAYS + 1][catalog.products()];
    catalog.history((product, daysAgo, millisOfDay) -> sold[daysAgo][product]++);
    try (Writer products = Files.newBufferedWriter(directory.resolve("products.csv"), UTF_8);
        Writer daily = Files.newBufferedWriter(directory.resolve("daily.csv"), UTF_8)) {
      for (int id = 0; id < catalog.products(); id++) {
        products.write(
            id
                + ","
                + Catalog.category(id)
                + ","
                + Catalog.seller(id)
                + ","
                + Catalog.inStock(id)
                + "\n");
        for (int daysAgo = Catalog.DAYS; daysAgo > 0; daysAgo--) {
          if (sold[daysAgo][id] > 0) {
            daily.write(id + "," + -daysAgo + "," + sold[daysAgo][id] + "\n");
          }
        }
      }
    }
  }

  private void measure(String name, String load, String sql, int perSecond)
      throws IOException, InterruptedException {
    Process writes =
        start(
            pgbench(
                script("write", WRITE),
                Catalog.WRITES_PER_SECOND / 100,
                warmUpSeconds + seconds,
                "-c",
                "1"));
    run(pgbench(script(name, sql), perSecond, warmUpSeconds, "-c", "8"));
    run(
        pgbench(
            script(name, sql), perSecond, seconds, "-c", "8", "-l", "--log-prefix", name + "-log"));
    await(writes);
    try (DirectoryStream<Path> logs = Files.newDirectoryStream(directory, name + "-log.*")) {
      // The third field is the microseconds since the transaction was due.
      double[] millis =
          Files.readAllLines(logs.iterator().next()).stream()
              .mapToDouble(line -> Long.parseLong(line.split(" ", -1)[2]) / 1e3)
              .toArray();
      Catalog.report(load, millis, seconds);
    }
  }

  private String[] pgbench(String script, int perSecond, int duration, String... more) {
    String[] usual = {
      "pgbench",
      "-n",
      "-M",
      "prepared",
      "-f",
      script,
      "-D",
      "products=" + catalog.products(),
      "-R",
      Integer.toString(perSecond),
      "-T",
      Integer.toString(Math.max(1, duration))
    };
    return ObjectArrays.concat(usual, more, String.class);
  }

  private String script(String name, String sql) throws IOException {
    return Files.writeString(directory.resolve(name + ".sql"), sql).toString();
  }

  private void run(String... words) throws IOException, InterruptedException {
    await(start(words));
  }

  /** PostgreSQL does not run as root, so root runs it as the user {@code nobody}. */
  private Process start(String... words) throws IOException {
    List<String> command = new ArrayList<>(List.of(words));
    command.set(0, programs.resolve(words[0]).toString());
    if (System.getProperty("user.name").equals("root")) {
      command.addAll(0, List.of("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"));
    }
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(
                ProcessBuilder.Redirect.appendTo(directory.resolve("programs.log").toFile()));
    builder.environment().putAll(Map.of("PGHOST", directory.toString(), "PGUSER", "postgres"));
    return builder.start();
  }

  private void await(Process process) throws IOException, InterruptedException {
    if (process.waitFor() != 0) {
      throw new IOException(
          "a program of PostgreSQL failed; see " + directory.resolve("programs.log"));
    }
  }
}
