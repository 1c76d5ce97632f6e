package org.tallyring.cli.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.tallyring.proto.internal.v1.PortableBlock;
import org.tallyring.proto.internal.v1.PortableEnd;
import org.tallyring.proto.internal.v1.PortableHeader;

/**
 * A snapshot file from {@link SnapshotFileWriter} that has been fully verified before use.
 *
 * @param blocks the number of blocks, excluding the end block
 * @param crc32c the checksum of everything before the end block, which identifies the snapshot
 */
public record SnapshotFile(Path file, PortableHeader header, long blocks, int crc32c) {

  /** Larger than any block that a server produces. */
  private static final int MAX_BLOCK_BYTES = 4 << 20;

  /** Receives blocks in file order. */
  @FunctionalInterface
  public interface BlockConsumer {
    void accept(ByteString block);
  }

  /**
   * Reads and verifies a whole file.
   *
   * @throws DamagedFileException if it is not a snapshot, or is truncated or corrupt
   * @throws IOException if it cannot be read
   */
  public static SnapshotFile check(Path file) throws IOException {
    PortableHeader[] header = {PortableHeader.getDefaultInstance()};
    long[] blocks = {0};
    int crc =
        read(
            file,
            block -> {
              if (blocks[0]++ == 0) {
                header[0] = headerOf(block);
              }
            });
    return new SnapshotFile(file, header[0], blocks[0], crc);
  }

  /** The header, from whose namespace the webhooks may be omitted. */
  public PortableHeader header(boolean withoutWebhooks) {
    return withoutWebhooks
        ? header.toBuilder().setNamespace(header.getNamespace().toBuilder().clearWebhooks()).build()
        : header;
  }

  /** Passes all blocks except the end block to a consumer. */
  public void forEach(BlockConsumer consumer) throws IOException {
    if (read(file, consumer) != crc32c) {
      throw new DamagedFileException(
          file, "it changed while it was being read", "an unchanged file");
    }
  }

  private static PortableHeader headerOf(ByteString block) {
    try {
      return PortableBlock.parseFrom(block).getHeader();
    } catch (InvalidProtocolBufferException e) {
      return PortableHeader.getDefaultInstance();
    }
  }

  private static int read(Path file, BlockConsumer consumer) throws IOException {
    try (CheckedInputStream checked =
            new CheckedInputStream(
                new BufferedInputStream(Files.newInputStream(file), 1 << 16), new CRC32C());
        DataInputStream in = new DataInputStream(checked)) {
      readPreamble(file, in);
      for (long blocks = 0; ; blocks++) {
        int crc = (int) checked.getChecksum().getValue();
        ByteString block = readBlock(file, in, blocks);
        PortableBlock parsed = parse(file, block, blocks);
        if (parsed.hasHeader() != (blocks == 0)) {
          throw new DamagedFileException(file, "its header is not its first block", "one header");
        }
        if (parsed.hasEnd()) {
          checkEnd(file, parsed.getEnd(), blocks, crc, in.read() < 0);
          return crc;
        }
        consumer.accept(block);
      }
    } catch (EOFException e) {
      throw new DamagedFileException(file, "it is truncated", "a complete file");
    }
  }

  private static void readPreamble(Path file, DataInputStream in) throws IOException {
    byte[] magic = in.readNBytes(SnapshotFileWriter.MAGIC.length());
    if (!new String(magic, StandardCharsets.ISO_8859_1).equals(SnapshotFileWriter.MAGIC)) {
      throw new DamagedFileException(
          file, "it is not a snapshot", "a file from `tally snapshot export`");
    }
    int version = in.readInt();
    if (version != SnapshotFileWriter.VERSION) {
      throw new DamagedFileException(
          file, "version " + version, Integer.toString(SnapshotFileWriter.VERSION));
    }
  }

  private static ByteString readBlock(Path file, DataInputStream in, long number)
      throws IOException {
    int length = in.readInt();
    int expected = in.readInt();
    if (length < 0 || length > MAX_BLOCK_BYTES) {
      throw new DamagedFileException(
          file, "block " + number + " has " + length + " bytes", "at most " + MAX_BLOCK_BYTES);
    }
    byte[] bytes = new byte[length];
    in.readFully(bytes);
    CRC32C checksum = new CRC32C();
    checksum.update(bytes);
    if ((int) checksum.getValue() != expected) {
      throw new DamagedFileException(
          file,
          "block %d has CRC-32C %08x".formatted(number, (int) checksum.getValue()),
          "%08x".formatted(expected));
    }
    return ByteString.copyFrom(bytes);
  }

  private static PortableBlock parse(Path file, ByteString block, long number)
      throws DamagedFileException {
    try {
      return PortableBlock.parseFrom(block);
    } catch (InvalidProtocolBufferException e) {
      throw new DamagedFileException(file, "block " + number + " cannot be read", "a valid block");
    }
  }

  private static void checkEnd(Path file, PortableEnd end, long blocks, int crc, boolean atEof)
      throws DamagedFileException {
    if (end.getBlocks() != blocks || !atEof) {
      throw new DamagedFileException(
          file,
          blocks + " blocks" + (atEof ? "" : " and trailing data"),
          Long.toString(end.getBlocks()));
    }
    if (end.getCrc32C() != crc) {
      throw new DamagedFileException(
          file, "CRC-32C %08x".formatted(crc), "%08x".formatted(end.getCrc32C()));
    }
  }

  /** Thrown if a file is not a snapshot, or is truncated or corrupt. */
  public static final class DamagedFileException extends IOException {

    private static final long serialVersionUID = 1L;

    DamagedFileException(Path file, String problem, String expected) {
      super(file + ": " + problem + " (expected: " + expected + ")");
    }
  }
}
