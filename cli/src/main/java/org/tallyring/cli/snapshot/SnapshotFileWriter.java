package org.tallyring.cli.snapshot;

import com.google.protobuf.ByteString;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.tallyring.proto.internal.v1.PortableBlock;
import org.tallyring.proto.internal.v1.PortableEnd;
import org.tallyring.transport.file.DurableFiles;

/**
 * Writes a snapshot file atomically, by writing a temporary file and renaming it. Not thread-safe.
 *
 * <p>The format is big-endian: the 8 bytes {@code TALLYSNP}, a 4-byte version (1), then blocks.
 * Each block is a 4-byte length, a 4-byte CRC-32C of the payload, and the payload, a {@code
 * PortableBlock}. The end block holds the number of preceding blocks and the CRC-32C of all
 * preceding bytes.
 */
public final class SnapshotFileWriter implements AutoCloseable {

  static final String MAGIC = "TALLYSNP";

  /** The file format version. */
  static final int VERSION = 1;

  private final Path file;
  private final Path partial;
  private final CheckedOutputStream checked;
  private final DataOutputStream out;
  private long blocks;
  private boolean finished;

  private SnapshotFileWriter(Path file, Path partial, OutputStream stream) throws IOException {
    this.file = file;
    this.partial = partial;
    this.checked = new CheckedOutputStream(new BufferedOutputStream(stream, 1 << 16), new CRC32C());
    this.out = new DataOutputStream(checked);
    out.writeBytes(MAGIC);
    out.writeInt(VERSION);
  }

  /**
   * Starts writing a new file.
   *
   * @throws IOException if it exists or cannot be created
   */
  public static SnapshotFileWriter create(Path file) throws IOException {
    if (Files.exists(file)) {
      throw new FileAlreadyExistsException(file.toString());
    }
    Path partial = file.resolveSibling(file.getFileName() + ".partial");
    return new SnapshotFileWriter(
        file,
        partial,
        Files.newOutputStream(
            partial,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE));
  }

  /** Appends a serialized block unchanged. */
  public void write(ByteString block) throws IOException {
    CRC32C checksum = new CRC32C();
    checksum.update(block.asReadOnlyByteBuffer());
    out.writeInt(block.size());
    out.writeInt((int) checksum.getValue());
    block.writeTo(out);
    blocks++;
  }

  /** Writes the end block, fsyncs the file and renames it to its final name. */
  public void finish() throws IOException {
    int crc = (int) checked.getChecksum().getValue();
    write(
        PortableBlock.newBuilder()
            .setEnd(PortableEnd.newBuilder().setBlocks(blocks).setCrc32C(crc))
            .build()
            .toByteString());
    out.close();
    DurableFiles.replace(partial, file);
    finished = true;
  }

  /** Deletes the temporary file unless {@link #finish} has succeeded. */
  @Override
  public void close() throws IOException {
    if (!finished) {
      out.close();
      Files.deleteIfExists(partial);
    }
  }
}
