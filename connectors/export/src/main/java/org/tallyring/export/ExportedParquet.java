package org.tallyring.export;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.math.BigDecimal;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.Util;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.file.DurableFiles;
import org.tallyring.files.parquet.ParquetFile;

/**
 * Finds and converts the Parquet files of earlier exports. They cannot be exported again instead,
 * because their windows may have expired in the cluster.
 */
final class ExportedParquet {

  /** The globs for each level of {@link MetricWindow#name}. */
  private static final List<String> LAYOUT =
      List.of("[a-z0-9]*", "{hour,day,month}", "[0-9][0-9][0-9][0-9]-[0-9][0-9]*.parquet");

  private static final List<String> COLUMNS =
      List.of("namespace", "metric", "window", "start", "end", "rank", "key", "count", "revision");

  /** The length of the footer, followed by the magic bytes. */
  private static final int TRAILER_BYTES = 8;

  private ExportedParquet() {}

  /** Lists the exported window files. Other files in the directory are ignored. */
  static List<Path> files(Path directory) throws IOException {
    List<Path> found = List.of(directory);
    for (String glob : LAYOUT) {
      List<Path> children = new ArrayList<>();
      for (Path parent : found) {
        // The root of a volume has lost+found, which only root can read.
        if (Files.isDirectory(parent) && Files.isReadable(parent)) {
          try (DirectoryStream<Path> matches = Files.newDirectoryStream(parent, glob)) {
            matches.forEach(children::add);
          }
        }
      }
      found = children;
    }
    return found;
  }

  /** Reads the type of {@code count} from a file's footer. */
  static CountType countType(Path file) {
    List<SchemaElement> schema;
    try {
      schema = Util.readFileMetaData(new ByteArrayInputStream(footer(file))).getSchema();
    } catch (IOException e) {
      throw unreadable(file, String.valueOf(e.getMessage()));
    }
    List<SchemaElement> columns = schema.subList(1, schema.size());
    if (!columns.stream().map(SchemaElement::getName).toList().equals(COLUMNS)) {
      throw unreadable(file, "it does not have the columns of an export");
    }
    SchemaElement count = columns.get(COLUMNS.indexOf("count"));
    return count.isSetPrecision()
        ? new CountType(count.getPrecision() - count.getScale(), count.getScale())
        : CountType.of(0);
  }

  private static byte[] footer(Path file) throws IOException {
    try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
      long end = Math.max(0, in.length() - TRAILER_BYTES);
      in.seek(end);
      int length = end == 0 ? 0 : Integer.reverseBytes(in.readInt());
      if (length <= 0 || length >= end) {
        throw new IOException("the Parquet footer is missing");
      }
      byte[] footer = new byte[length];
      in.seek(end - length);
      in.readFully(footer);
      return footer;
    }
  }

  /** Atomically replaces a file with one that has the same rows and a wider type. */
  static void convert(Path file, CountType type) throws IOException {
    // Readers of a dataset skip names that start with a dot, and globs need the extension.
    Path part = file.resolveSibling(".part");
    try {
      try (ParquetFile in = ParquetFile.open(file);
          OutputStream out = Files.newOutputStream(part);
          ParquetWriter<?> writer = ParquetWriter.of(out, type)) {
        int[] all = IntStream.range(0, COLUMNS.size()).toArray();
        String[] cells = new String[all.length];
        while (next(file, in, all, cells)) {
          writer.write(
              new ParquetWriter.DecimalColumns(
                  cells[0],
                  cells[1],
                  cells[2],
                  Instant.parse(cells[3]),
                  Instant.parse(cells[4]),
                  Long.parseLong(cells[5]),
                  cells[6],
                  new BigDecimal(cells[7]),
                  Long.parseLong(cells[8])));
        }
      }
      DurableFiles.replace(part, file);
    } finally {
      Files.deleteIfExists(part);
    }
  }

  private static boolean next(Path file, ParquetFile in, int[] selected, String[] cells) {
    try {
      return in.next(selected, cells);
    } catch (IOException e) {
      throw unreadable(file, String.valueOf(e.getMessage()));
    }
  }

  private static CliException unreadable(Path file, String reason) {
    return CliException.failed(
        "--to: cannot read "
            + file
            + ": "
            + reason
            + ". Restore it or move it out of the directory, then run the export again");
  }
}
