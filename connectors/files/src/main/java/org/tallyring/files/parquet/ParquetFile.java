package org.tallyring.files.parquet;

import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.parquet.VersionParser;
import org.apache.parquet.column.ColumnDescriptor;
import org.apache.parquet.column.ColumnReader;
import org.apache.parquet.column.impl.ColumnReaderImpl;
import org.apache.parquet.format.converter.ParquetMetadataConverter;
import org.apache.parquet.hadoop.metadata.BlockMetaData;
import org.apache.parquet.hadoop.metadata.ParquetMetadata;
import org.apache.parquet.io.api.PrimitiveConverter;
import org.apache.parquet.schema.LogicalTypeAnnotation.DecimalLogicalTypeAnnotation;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.PrimitiveType;
import org.jspecify.annotations.Nullable;

/**
 * Reads selected columns of a Parquet file row by row, with one page of each in memory.
 *
 * <p>The library's {@code ParquetFileReader} cannot be loaded without Hadoop MapReduce. So this
 * package locates the footer and the pages, and the library decodes them. Not thread-safe.
 */
public final class ParquetFile implements Closeable {

  private static final byte[] MAGIC = "PAR1".getBytes(StandardCharsets.US_ASCII);

  /** The length of the footer, followed by the magic bytes. */
  private static final int TRAILER_BYTES = 8;

  /** Values are pulled from the column readers, so nothing is pushed to a converter. */
  private static final PrimitiveConverter NO_CONVERTER = new PrimitiveConverter() {};

  /** The levels that writers put between a list and its elements. */
  private static final Pattern ELEMENT =
      Pattern.compile("\\.(list\\.(element|item)|bag\\.array(_element)?)(?=\\.|$)");

  private final MessageType schema;
  private final RandomAccessFile file;
  private final List<ColumnDescriptor> columns;
  private final Iterator<BlockMetaData> rowGroups;
  private final VersionParser.@Nullable ParsedVersion writer;
  private ColumnReader[] readers = {};

  /** For each reader, the definition level from which it has a value or a null. */
  private int[] elementLevels = {};

  private long rowsLeft;

  private ParquetFile(RandomAccessFile file, ParquetMetadata footer) {
    this.file = file;
    this.schema = footer.getFileMetaData().getSchema();
    this.columns = schema.getColumns();
    this.rowGroups = footer.getBlocks().iterator();
    this.writer = writerOf(footer);
  }

  /**
   * Opens a file and reads its schema.
   *
   * @throws IOException if it is truncated or damaged
   */
  public static ParquetFile open(Path path) throws IOException {
    RandomAccessFile file = new RandomAccessFile(path.toFile(), "r");
    try {
      return new ParquetFile(file, footer(file));
    } catch (IOException | RuntimeException e) {
      file.close();
      throw unreadable(e);
    }
  }

  private static ParquetMetadata footer(RandomAccessFile file) throws IOException {
    long end = file.length() - TRAILER_BYTES;
    if (end > 0) {
      file.seek(end);
      int length = Integer.reverseBytes(file.readInt());
      byte[] magic = new byte[MAGIC.length];
      file.readFully(magic);
      if (Arrays.equals(magic, MAGIC) && length > 0 && length < end) {
        byte[] footer = new byte[length];
        file.seek(end - length);
        file.readFully(footer);
        return new ParquetMetadataConverter()
            .readParquetMetadata(
                new ByteArrayInputStream(footer), ParquetMetadataConverter.NO_FILTER);
      }
    }
    throw new IOException("the footer is missing, so the file is incomplete");
  }

  /** The library works around bugs of old writers by their version. */
  private static VersionParser.@Nullable ParsedVersion writerOf(ParquetMetadata footer) {
    try {
      return VersionParser.parse(footer.getFileMetaData().getCreatedBy());
    } catch (VersionParser.VersionParseException | RuntimeException e) {
      return null;
    }
  }

  /** The library reports damaged data with many kinds of unchecked exceptions. */
  private static IOException unreadable(Exception e) {
    Throwable cause =
        e instanceof UncheckedIOException ? Objects.requireNonNullElse(e.getCause(), e) : e;
    return new IOException("Parquet: " + cause.getMessage(), e);
  }

  /**
   * The names of the columns. A field of a struct is named {@code struct.field}, and a field of a
   * list's elements {@code list.field}.
   */
  public List<String> names() {
    return columns.stream()
        .map(column -> ELEMENT.matcher(String.join(".", column.getPath())).replaceAll(""))
        .toList();
  }

  /** Whether the file has a column of decimal or floating-point numbers at a position. */
  public boolean isNumber(int position) {
    if (position >= columns.size()) {
      return false;
    }
    PrimitiveType type = columns.get(position).getPrimitiveType();
    return switch (type.getPrimitiveTypeName()) {
      case FLOAT, DOUBLE -> true;
      default -> type.getLogicalTypeAnnotation() instanceof DecimalLogicalTypeAnnotation;
    };
  }

  /** The number of lists and maps that a column is in. */
  public int depth(int position) {
    return columns.get(position).getMaxRepetitionLevel();
  }

  /**
   * The path of the outermost list or map that a column is in, and the definition level of its
   * elements.
   */
  public Map.Entry<List<String>, Integer> listOf(int position) {
    String[] path = columns.get(position).getPath();
    int length = 1;
    while (schema.getMaxRepetitionLevel(Arrays.copyOf(path, length)) == 0) {
      length++;
    }
    String[] list = Arrays.copyOf(path, length);
    return Map.entry(List.of(list), schema.getMaxDefinitionLevel(list));
  }

  /**
   * Reads the next row.
   *
   * @param selected the positions to read; the same in each call, and none of them in nested lists
   * @param cells receives the values at these positions: one, or one per element of a list. A null
   *     value is the empty string
   * @return false at the end of the file
   */
  public boolean next(int[] selected, List<List<String>> cells) throws IOException {
    try {
      while (rowsLeft == 0) {
        if (!rowGroups.hasNext()) {
          return false;
        }
        begin(rowGroups.next(), selected);
      }
      rowsLeft--;
      for (int i = 0; i < selected.length; i++) {
        List<String> values = cells.get(selected[i]);
        values.clear();
        do {
          if (readers[i].getCurrentDefinitionLevel() >= elementLevels[i]) {
            values.add(ValueText.of(readers[i]));
          }
          readers[i].consume();
        } while (readers[i].getCurrentRepetitionLevel() > 0);
      }
      return true;
    } catch (IOException | RuntimeException e) {
      throw unreadable(e);
    }
  }

  private void begin(BlockMetaData group, int[] selected) throws IOException {
    rowsLeft = group.getRowCount();
    elementLevels =
        Arrays.stream(selected)
            .map(position -> depth(position) == 0 ? 0 : listOf(position).getValue())
            .toArray();
    readers = new ColumnReader[selected.length];
    for (int i = 0; i < selected.length && rowsLeft > 0; i++) {
      ChunkPages pages = new ChunkPages(file, group.getColumns().get(selected[i]));
      readers[i] = new ColumnReaderImpl(columns.get(selected[i]), pages, NO_CONVERTER, writer);
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
