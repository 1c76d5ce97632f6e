package org.tallyring.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.files.Mappings.mapping;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.mapping.InputColumns;

/** Reads files that DuckDB writes, so that the writer shares no code with the reader. */
final class ParquetRowsTest {

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {"uncompressed", "snappy", "gzip", "zstd", "lz4_raw", "zstd, PARQUET_VERSION v2"})
  void allRowGroupsAreRead(String compression) throws Exception {
    Path file =
        write(
            "SELECT [i] AS other, i * 3 AS n, CASE WHEN i % 7 > 0 THEN 'k' || i % 5 END AS k FROM range(5000) t(i)",
            "ROW_GROUP_SIZE 2048, COMPRESSION " + compression);

    assertThat(read(file, mapping(Map.of("key", "k", "delta", "n"))))
        .isEqualTo(
            IntStream.range(0, 5000)
                .mapToObj(
                    i -> (i + 1) + "|" + (i % 7 > 0 ? "k" + i % 5 : "") + "|null|null|" + 3 * i)
                .toList());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "19.90::DECIMAL(6,2) | 19.90",
        "-19.90::DECIMAL(30,2) | -19.90",
        "12345678900.0::DOUBLE | 12345678900",
        "0.1::FLOAT | 0.1",
        "4294967295::UINTEGER | 4294967295",
        "true | true",
        "DATE '2024-03-01' | 2024-03-01",
        "TIME '08:00:00' | 08:00:00",
        "TIMESTAMP '2024-03-01 08:00:00' | 2024-03-01T08:00:00",
        "TIMESTAMPTZ '2024-03-01 08:00:00.25+01' | 2024-03-01T07:00:00.250Z",
        "UUID '123e4567-e89b-12d3-a456-426614174000' | 123e4567-e89b-12d3-a456-426614174000",
        "from_hex('ff00') | 0xff00",
      })
  void valuesOfAStructAreReadAsStrings(String value, String text) throws Exception {
    Path file = write("SELECT {'v': " + value + "} AS s", "COMPRESSION snappy");

    assertThat(read(file, key("s.v"))).containsExactly("1|" + text + "|null|null|null");
  }

  @Test
  void detectsParquetOnStandardInputAndAppliesTheZoneToLocalTimestamps() throws Exception {
    Path file =
        write(
            "SELECT 'a' AS k, TIMESTAMP '2024-03-01 08:00:00' AS t FROM range(1500)",
            "COMPRESSION snappy");
    InputColumns columns = mapping(Map.of("key", "k", "time", "t"));
    ReplayPlan plan =
        ReplayPlan.of(
            columns,
            /* timeFormat= */ null,
            ZoneOffset.ofHours(2),
            /* metric= */ null,
            NewMetrics.DEFAULT);
    Rejections rejections = new Rejections(line -> {});
    Instant now = Instant.parse("2025-01-01T00:00:00Z");
    Replay replay = new Replay(plan, rejections, Progress.SILENT, now, note -> {});
    Preview preview = new Preview(null, rejections, InstantSource.fixed(now));

    try (InputStream in = Files.newInputStream(file)) {
      replay.check(List.of(InputFile.of("-", in)));
      assertThat(preview.of(replay).recorded()).isEqualTo(1500);
    }
    assertThat(preview.first().get(0).time()).isEqualTo("2024-03-01T06:00:00Z");
  }

  @ParameterizedTest
  @ValueSource(strings = {"snappy", "zstd, PARQUET_VERSION v2"})
  void eachElementOfAListIsARow(String compression) throws Exception {
    Path file =
        write(
            "SELECT * FROM (VALUES (5, [{'sku': 'a'}, {'sku': 'b'}]), (6, []), (7, NULL), (8, [{'sku': 'c'}])) t(n, items)",
            "COMPRESSION " + compression);

    assertThat(read(file, mapping(Map.of("key", "items.sku", "delta", "n"))))
        .containsExactly("1|a|null|null|5", "1|b|null|null|5", "4|c|null|null|8");
  }

  @Test
  void partitionDirectoriesAreColumns() throws Exception {
    Path partition = Files.createDirectories(directory.resolve("dt=2024-03-01/shop=a%20b"));
    Path file =
        Files.move(write("SELECT 2 AS n", "COMPRESSION snappy"), partition.resolve("0.parquet"));

    assertThat(read(file, mapping(Map.of("key", "shop", "time", "dt", "delta", "n"))))
        .containsExactly("1|a b|2024-03-01|null|2");
  }

  @Test
  void errorsNameTheirCause() throws Exception {
    Path file = write("SELECT 'a' AS k, [1] AS l", "COMPRESSION brotli");

    assertThatThrownBy(() -> read(file, key("k")))
        .hasMessage(
            "Parquet: compression BROTLI is not supported; write the file with snappy, gzip, zstd or lz4_raw");
    Files.write(file, Arrays.copyOf(Files.readAllBytes(file), 40));
    assertThatThrownBy(() -> read(file, key("k")))
        .hasMessage("Parquet: the footer is missing, so the file is incomplete");
  }

  private Path write(String query, String options) throws SQLException {
    Path file = directory.resolve("f.parquet");
    try (Connection connection = DriverManager.getConnection("jdbc:duckdb:");
        Statement statement = connection.createStatement()) {
      statement.execute("SET autoinstall_known_extensions = false");
      statement.execute("COPY (" + query + ") TO '" + file + "' (FORMAT parquet, " + options + ")");
    }
    return file;
  }

  private static List<String> read(Path file, InputColumns columns) throws IOException {
    ReadRows read = new ReadRows();
    try (RowSource rows = ParquetRows.open(file, file.toString(), columns)) {
      rows.begin(read);
      while (rows.readNext(read)) {
        // The handler collects the rows.
      }
    }
    return read.rows;
  }

  private static InputColumns key(String name) {
    return mapping(Map.of("key", name));
  }
}
