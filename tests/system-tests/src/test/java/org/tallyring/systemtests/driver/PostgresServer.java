package org.tallyring.systemtests.driver;

import static org.tallyring.testkit.Waits.TIMEOUT;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Map;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;

/** A private PostgreSQL server, run from the locally installed binaries. */
public final class PostgresServer {

  private static final Path INSTALLED = Path.of("/usr/lib/postgresql");

  /** PostgreSQL does not run as root, so root runs it as the user {@code nobody}. */
  private static final String SCRIPT =
      """
      set -eu
      exec 2>&1
      programs=$(ls -d /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
      data=$(mktemp -d)
      printf %s "$PASSWORD" >"$data/password"
      as=
      if [ "$(id -u)" = 0 ]; then
        chown -R nobody "$data"
        as="setpriv --reuid=nobody --regid=nogroup --clear-groups"
      fi
      cd "$data"
      $as "$programs/initdb" -D server -U tally --pwfile=password --auth=scram-sha-256 \\
        --encoding=UTF8 --locale=C --no-sync
      $as "$programs/postgres" -D server -h 127.0.0.1 -p "$PORT" -k '' -F -c wal_level=logical &
      server=$!
      trap 'kill -INT $server; wait $server; rm -rf "$data"' TERM
      wait $server
      """;

  /** The password of the user {@code tally}. */
  public static final String PASSWORD = "a secret";

  private final TallyProcess process;
  private final int port;

  private PostgresServer(TallyProcess process, int port) {
    this.process = process;
    this.port = port;
  }

  /** Starts a server in an empty directory without waiting for it. */
  public static PostgresServer begin(Processes processes) throws IOException {
    Prerequisites.require(Files.isDirectory(INSTALLED), "PostgreSQL is not in " + INSTALLED);
    int port = Ports.base(0);
    Path script = Files.writeString(processes.directory().resolve("postgres.sh"), SCRIPT);
    return new PostgresServer(
        processes.startScript(
            script,
            processes.directory(),
            Map.of("PORT", Integer.toString(port), "PASSWORD", PASSWORD)),
        port);
  }

  /** Waits until the server accepts connections. */
  public void awaitReady() {
    process.awaitOutput("database system is ready to accept connections", TIMEOUT);
  }

  /** The URL for {@code tally export}, without the password. */
  public String address() {
    return "postgresql://tally@127.0.0.1:" + port + "/postgres";
  }

  public Connection connect() throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://127.0.0.1:" + port + "/postgres", "tally", PASSWORD);
  }

  /** Stops the server and deletes its directory. */
  public void stop() {
    process.terminate();
  }
}
