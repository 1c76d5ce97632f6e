package org.tallyring.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ObjectArrays;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.zip.GZIPOutputStream;

/** Creates the files that the help examples expect to exist. */
final class ExampleFiles {

  private static final String ROWS =
      "product,clicked_at,time\nlamp,2026-01-01T00:00:00Z,2026-01-01T00:00:00Z\n";

  private ExampleFiles() {}

  /** Maps a path of an example into a directory, and creates it if the example reads it. */
  static String prepare(Path directory, String example, String name) throws IOException {
    Path file = directory.resolve(name.replaceFirst("^[~./]*/", ""));
    Path parent = Files.createDirectories(Objects.requireNonNull(file.getParent()));
    switch (file.getFileName().toString()) {
      case "clicks.csv.gz" -> {
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
          out.write(ROWS.getBytes(UTF_8));
        }
      }
      case "catalog.csv" -> Files.writeString(file, "sku,Category\nlamp,home\n");
      case "access.log" ->
          Files.writeString(
              file,
              "192.0.2.1 - - [01/Jan/2026:00:00:00 +0000] \"GET /lamp HTTP/1.1\" 200 5 \"-\" \"Mozilla/5.0\"\n");
      case "node-1.conf", "node-4.conf" -> nodes(parent);
      case "zookeeper.conf", "bookie.conf", "shard-server.conf", "aggregator.conf" -> {
        run("init cluster", parent);
        Files.copy(parent.resolve(name.replaceFirst("(-server)?[.]", "-1.")), file);
      }
      case "callers" ->
          run(
              "token create "
                  + (example.contains("revoke") ? "checkout" : "other")
                  + " --role read:* --file",
              file);
      default -> prepareFor(example, file);
    }
    return file.toString();
  }

  private static void prepareFor(String example, Path file) throws IOException {
    if (example.startsWith("tally init node")) {
      nodes(file);
    } else if (example.startsWith("tally init certificate")) {
      run("init security --hosts 10.0.0.1", file);
    } else if (file.endsWith(".tallyring/standalone")) {
      Files.createDirectories(file.resolve("bookie"));
      Files.writeString(
          Files.createDirectories(file.resolve("zookeeper/version-2")).resolve("log.1"), "log");
      run("init security --hosts 10.0.0.1", file.resolve("security"));
    } else if (example.startsWith("tally backups")) {
      try (FakeBackupSource source = new FakeBackupSource()) {
        for (String id : List.of("5f0c2a9be4d17368", "replacement")) {
          source.cluster = new FakeBackupSource.Cluster(id, 1, 5, "delta 2");
          run("backup --incremental --server " + source.address() + " --to", file);
        }
      }
    } else if (example.matches("tally (snapshot )?restore .*")) {
      Path backup = file.resolveSibling("full");
      try (FakeSnapshots cluster = FakeSnapshots.start()) {
        cluster.listNamespaces("default", "shop");
        run("backup --server " + cluster.address() + " --to", backup);
      }
      Files.move(example.contains("snapshot") ? backup.resolve("shop.tally") : backup, file);
    }
  }

  private static void nodes(Path directory) {
    run("init cluster --no-secure --nodes 192.0.2.1,192.0.2.2,192.0.2.3,192.0.2.4", directory);
  }

  private static void run(String command, Path path) {
    Shell.Outcome outcome =
        new Shell().run(ObjectArrays.concat(command.split(" "), path.toString()));
    assertThat(outcome.exitCode()).as(outcome.err()).isZero();
  }
}
