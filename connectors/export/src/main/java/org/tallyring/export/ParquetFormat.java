package org.tallyring.export;

import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.RankedRow;

/**
 * Writes a directory of Apache Parquet files as one dataset.
 *
 * <p>Readers take a dataset's schema from its first file. If {@code count} has another type in a
 * later file, Arrow fails and DuckDB rounds. So all files have the narrowest type that holds every
 * exported metric, and existing files are converted when it widens. The type is derived from the
 * files, so the next export completes an interrupted conversion.
 */
public final class ParquetFormat implements FileFormat {

  private final Path directory;
  private final Consumer<String> notes;

  /** Null while the directory is empty. */
  private @Nullable CountType type;

  /**
   * Creates the format of one directory.
   *
   * @param notes notified when existing files are converted
   */
  public ParquetFormat(Path directory, Consumer<String> notes) {
    this.directory = directory;
    this.notes = notes;
  }

  @Override
  public String extension() {
    return "parquet";
  }

  @Override
  public void open() throws IOException {
    Map<Path, CountType> files = storedTypes();
    type = files.values().stream().reduce(CountType::union).orElse(null);
    if (type != null) {
      convert(files, type);
    }
  }

  @Override
  public Rows begin(
      OutputStream out, String namespace, MetricWindow window, long revision, int scale)
      throws IOException {
    CountType needed = type == null ? CountType.of(scale) : type.union(CountType.of(scale));
    if (!needed.equals(type)) {
      convert(storedTypes(), needed);
      type = needed;
    }
    ParquetWriter<?> writer = ParquetWriter.of(out, needed);
    return new Rows() {
      @Override
      public void write(RankedRow row) throws IOException {
        writer.write(
            new ParquetWriter.DecimalColumns(
                namespace,
                window.metric(),
                window.kind(),
                window.start(),
                window.end(),
                row.getRank(),
                row.getKey().toStringUtf8(),
                BigDecimal.valueOf(row.getCount(), scale),
                revision));
      }

      @Override
      public void close() throws IOException {
        writer.close();
      }
    };
  }

  private Map<Path, CountType> storedTypes() throws IOException {
    Map<Path, CountType> types = new HashMap<>();
    for (Path file : ExportedParquet.files(directory)) {
      types.put(file, ExportedParquet.countType(file));
    }
    return types;
  }

  private void convert(Map<Path, CountType> files, CountType to) throws IOException {
    files.values().removeIf(to::equals);
    if (!files.isEmpty()) {
      notes.accept(
          "converting count to DECIMAL(%d,%d) in %d files of %s, so that metrics of different scales form one dataset"
              .formatted(to.precision(), to.scale(), files.size(), directory));
    }
    for (Path file : files.keySet()) {
      ExportedParquet.convert(file, to);
    }
  }
}
