package org.tallyring.files.parquet;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.util.Arrays;
import java.util.zip.GZIPInputStream;
import org.apache.commons.compress.compressors.lz4.BlockLZ4CompressorInputStream;
import org.apache.commons.compress.compressors.zstandard.ZstdCompressorInputStream;
import org.apache.commons.io.input.BoundedInputStream;
import org.apache.parquet.bytes.BytesInput;
import org.apache.parquet.column.Encoding;
import org.apache.parquet.column.page.DataPage;
import org.apache.parquet.column.page.DataPageV1;
import org.apache.parquet.column.page.DataPageV2;
import org.apache.parquet.column.page.DictionaryPage;
import org.apache.parquet.column.page.PageReader;
import org.apache.parquet.format.DataPageHeader;
import org.apache.parquet.format.DataPageHeaderV2;
import org.apache.parquet.format.PageHeader;
import org.apache.parquet.format.PageType;
import org.apache.parquet.format.Util;
import org.apache.parquet.hadoop.metadata.ColumnChunkMetaData;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.Snappy;

/** Reads and decompresses the pages of one column in one row group. Not thread-safe. */
final class ChunkPages implements PageReader {

  private final RandomAccessFile file;
  private final ColumnChunkMetaData chunk;
  private final @Nullable DictionaryPage dictionary;

  /** The offset of the next page. The columns share the file, so each read seeks first. */
  private long offset;

  private long valuesRead;

  ChunkPages(RandomAccessFile file, ColumnChunkMetaData chunk) throws IOException {
    this.file = file;
    this.chunk = chunk;
    offset = chunk.getStartingPos();
    PageHeader first = header();
    if (first.getType() == PageType.DICTIONARY_PAGE) {
      dictionary =
          new DictionaryPage(
              decompress(body(first), first.getUncompressed_page_size()),
              first.getDictionary_page_header().getNum_values(),
              encoding(first.getDictionary_page_header().getEncoding()));
    } else {
      dictionary = null;
      offset = chunk.getStartingPos();
    }
  }

  @Override
  public @Nullable DictionaryPage readDictionaryPage() {
    return dictionary;
  }

  @Override
  public long getTotalValueCount() {
    return chunk.getValueCount();
  }

  @Override
  public @Nullable DataPage readPage() {
    try {
      while (valuesRead < chunk.getValueCount()) {
        PageHeader header = header();
        byte[] body = body(header);
        if (header.isSetData_page_header() || header.isSetData_page_header_v2()) {
          DataPage page = header.isSetData_page_header() ? v1(header, body) : v2(header, body);
          valuesRead += page.getValueCount();
          return page;
        }
      }
      return null;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private PageHeader header() throws IOException {
    file.seek(offset);
    // Not closed, because that would close the file.
    BoundedInputStream counted =
        BoundedInputStream.builder()
            .setInputStream(new BufferedInputStream(Channels.newInputStream(file.getChannel())))
            .get();
    PageHeader header = Util.readPageHeader(counted);
    offset += counted.getCount();
    return header;
  }

  private byte[] body(PageHeader header) throws IOException {
    if (header.getCompressed_page_size() > file.length() - offset) {
      throw new IOException("a page ends after the end of the file");
    }
    byte[] body = new byte[header.getCompressed_page_size()];
    file.seek(offset);
    file.readFully(body);
    offset += body.length;
    return body;
  }

  private DataPage v1(PageHeader header, byte[] body) throws IOException {
    DataPageHeader page = header.getData_page_header();
    return new DataPageV1(
        decompress(body, header.getUncompressed_page_size()),
        page.getNum_values(),
        header.getUncompressed_page_size(),
        chunk.getStatistics(),
        encoding(page.getRepetition_level_encoding()),
        encoding(page.getDefinition_level_encoding()),
        encoding(page.getEncoding()));
  }

  /** In version 2 the levels precede the values and are never compressed. */
  private DataPage v2(PageHeader header, byte[] body) throws IOException {
    DataPageHeaderV2 page = header.getData_page_header_v2();
    int repetition = page.getRepetition_levels_byte_length();
    int levels = repetition + page.getDefinition_levels_byte_length();
    byte[] values = Arrays.copyOfRange(body, levels, body.length);
    return DataPageV2.uncompressed(
        page.getNum_rows(),
        page.getNum_nulls(),
        page.getNum_values(),
        BytesInput.from(body, 0, repetition),
        BytesInput.from(body, repetition, levels - repetition),
        encoding(page.getEncoding()),
        page.isIs_compressed() && values.length > 0
            ? decompress(values, header.getUncompressed_page_size() - levels)
            : BytesInput.from(values),
        chunk.getStatistics());
  }

  private static Encoding encoding(org.apache.parquet.format.Encoding stored) {
    return Encoding.valueOf(stored.name());
  }

  private BytesInput decompress(byte[] bytes, int size) throws IOException {
    InputStream in = new ByteArrayInputStream(bytes);
    return BytesInput.from(
        switch (chunk.getCodec()) {
          case UNCOMPRESSED -> bytes;
          case SNAPPY -> Snappy.uncompress(bytes);
          case GZIP -> read(new GZIPInputStream(in), size);
          case ZSTD -> read(new ZstdCompressorInputStream(in), size);
          case LZ4_RAW -> read(new BlockLZ4CompressorInputStream(in), size);
          default ->
              throw new IOException(
                  "compression "
                      + chunk.getCodec()
                      + " is not supported; write the file with snappy, gzip, zstd or lz4_raw");
        });
  }

  private static byte[] read(InputStream in, int size) throws IOException {
    try (in) {
      return in.readNBytes(size);
    }
  }
}
