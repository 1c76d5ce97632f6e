package org.tallyring.export;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.Util;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.parquet.ParquetFile;
import org.tallyring.storage.ObjectStore;

/**
 * Finds and converts the Parquet files of earlier exports. They cannot be exported again instead,
 * because their windows may have expired in the cluster.
 *
 * <p>Until a conversion ends, the files have different types. The values do not change.
 */
final class ExportedParquet {

  /** Matches {@link MetricWindow#name} with the extension. */
  private static final Pattern LAYOUT =
      Pattern.compile("[a-z0-9][^/]*/(hour|day|month)/[0-9]{4}-[0-9]{2}[^/]*\\.parquet");

  /** The length of the footer, followed by the magic bytes. */
  private static final int TRAILER_BYTES = 8;

  private static final int MAX_FOOTER_BYTES = 16 << 20;

  private ExportedParquet() {}

  /** Lists the exported window files. Other files in the directory are ignored. */
  static List<String> files(ObjectStore store) throws IOException {
    return store.list("").keySet().stream().filter(LAYOUT.asMatchPredicate()).toList();
  }

  /** Reads the type of {@code count} from a file's footer. */
  static CountType countType(ObjectStore store, String name) {
    String file = store.describe(name);
    List<SchemaElement> schema;
    try {
      schema = Util.readFileMetaData(new ByteArrayInputStream(footer(store, name))).getSchema();
    } catch (IOException e) {
      throw unreadable(file, String.valueOf(e.getMessage()));
    }
    List<SchemaElement> columns = schema.subList(1, schema.size());
    if (!columns.stream()
        .limit(FileFormat.COLUMNS.size())
        .map(SchemaElement::getName)
        .toList()
        .equals(FileFormat.COLUMNS)) {
      throw unreadable(file, "it does not have the columns of an export");
    }
    SchemaElement count = columns.get(FileFormat.COLUMNS.indexOf("count"));
    return count.isSetPrecision()
        ? new CountType(count.getPrecision() - count.getScale(), count.getScale())
        : CountType.of(0);
  }

  private static byte[] footer(ObjectStore store, String name) throws IOException {
    ByteBuffer trailer =
        ByteBuffer.wrap(store.readEnd(name, TRAILER_BYTES)).order(ByteOrder.LITTLE_ENDIAN);
    int length = trailer.remaining() < TRAILER_BYTES ? 0 : trailer.getInt();
    byte[] end =
        length <= 0 || length > MAX_FOOTER_BYTES
            ? new byte[0]
            : store.readEnd(name, length + TRAILER_BYTES);
    if (end.length != length + TRAILER_BYTES) {
      throw new IOException("the Parquet footer is missing");
    }
    return Arrays.copyOf(end, length);
  }

  /** Atomically replaces a file with one that has the same rows and a wider type. */
  static void convert(ObjectStore store, String name, CountType type, List<String> labelColumns)
      throws IOException {
    String file = store.describe(name);
    Path part = store.scratchFile();
    try {
      try (ParquetFile in = ParquetFile.open(store.localCopy(name));
          OutputStream out = Files.newOutputStream(part);
          ParquetWriter writer = new ParquetWriter(out, type, labelColumns)) {
        int[] all = IntStream.range(0, FileFormat.COLUMNS.size() + labelColumns.size()).toArray();
        List<List<String>> cells =
            Stream.<List<String>>generate(ArrayList::new).limit(all.length).toList();
        while (next(file, in, all, cells)) {
          writer.write(
              new ParquetWriter.Row(
                  cells.get(0).get(0),
                  cells.get(1).get(0),
                  cells.get(2).get(0),
                  Instant.parse(cells.get(3).get(0)),
                  Instant.parse(cells.get(4).get(0)),
                  Long.parseLong(cells.get(5).get(0)),
                  cells.get(6).get(0),
                  new BigDecimal(cells.get(7).get(0)),
                  Long.parseLong(cells.get(8).get(0)),
                  cells.stream()
                      .skip(FileFormat.COLUMNS.size())
                      .map(cell -> cell.get(0))
                      .toList()));
        }
      }
      store.commit(name);
    } finally {
      Files.deleteIfExists(part);
    }
  }

  private static boolean next(
      String file, ParquetFile in, int[] selected, List<List<String>> cells) {
    try {
      return in.next(selected, cells);
    } catch (IOException e) {
      throw unreadable(file, String.valueOf(e.getMessage()));
    }
  }

  private static ConnectorException unreadable(String file, String reason) {
    return ConnectorException.failed(
        "--to: cannot read "
            + file
            + ": "
            + reason
            + ". Restore it or move it out of the directory, then run the export again");
  }
}
